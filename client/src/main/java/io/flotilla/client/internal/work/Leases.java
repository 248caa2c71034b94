package io.flotilla.client.internal.work;

import io.flotilla.client.ReceivedEvent;
import io.flotilla.client.WorkOptions;
import io.flotilla.proto.v1.WorkRequest;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The events of a worker, from their delivery until the result of their answer. Each one waits,
 * runs or is answered. Two events of a key never run at once. Guarded by the worker's monitor.
 */
final class Leases {

  /** The most ack ids in a request. */
  private static final int IDS_MAX = 10_000;

  /** An event that has waited this long is released, so that another worker can begin it. */
  private static final long WAIT_NANOS_MAX = TimeUnit.SECONDS.toNanos(1);

  private record Key(String topic, int partition, ByteBuffer bytes) {}

  /** An event with its lease. */
  static final class Lease {
    final ReceivedEvent event;
    private final String ackId;
    private final long deliveredNanos = System.nanoTime();
    private @Nullable Key key; // null: it has no order
    private @Nullable Thread thread; // while it runs
    private @Nullable Answer answer;
    private boolean expired;

    Lease(String ackId, ReceivedEvent event) {
      this.ackId = ackId;
      this.event = event;
    }
  }

  private final boolean ordered;
  private final long waitNanos;
  private final Map<String, Lease> all = new LinkedHashMap<>(); // oldest first
  private final ArrayDeque<Lease> waiting = new ArrayDeque<>();
  private final Set<Key> runningKeys = new HashSet<>();
  private final Map<Answer, List<String>> unsent = new LinkedHashMap<>();
  private int running;
  private boolean abandoned;

  Leases(WorkOptions options) {
    this.ordered = !options.unordered();
    this.waitNanos = Math.min(WAIT_NANOS_MAX, options.lease().toNanos());
  }

  void add(Lease lease) {
    byte[] key = lease.event.key();
    if (ordered && key != null) { // A copy, because the handler may change the event's array.
      lease.key =
          new Key(lease.event.topic(), lease.event.partition(), ByteBuffer.wrap(key.clone()));
    }
    all.put(lease.ackId, lease);
    if (all.size() > IDS_MAX) { // A resume could not name it.
      answer(lease, Answer.RELEASE);
    } else {
      waiting.add(lease);
    }
  }

  /** Gives the current thread the oldest event that may begin; null if there is none. */
  @Nullable Lease begin() {
    releaseOverdue();
    for (Iterator<Lease> each = waiting.iterator(); each.hasNext(); ) {
      Lease lease = each.next();
      if (lease.key == null || runningKeys.add(lease.key)) {
        each.remove();
        lease.thread = Thread.currentThread();
        running++;
        return lease;
      }
    }
    return null;
  }

  /** The handler has ended. Its thread is not interrupted after this. */
  void end(Lease lease, Answer answer) {
    lease.thread = null;
    running--;
    runningKeys.remove(lease.key);
    if (abandoned && answer.kind() == Answer.Kind.NACK) {
      all.remove(lease.ackId); // Not the event's fault. Leaving ends the lease without a failure.
    } else {
      answer(lease, answer);
    }
  }

  private void answer(Lease lease, Answer answer) {
    lease.answer = answer;
    send(lease.ackId, answer);
  }

  private void send(String ackId, Answer answer) {
    unsent.computeIfAbsent(answer, each -> new ArrayList<>()).add(ackId);
  }

  void releaseOverdue() {
    long now = System.nanoTime();
    while (!waiting.isEmpty() && now - waiting.getFirst().deliveredNanos >= waitNanos) {
      answer(waiting.removeFirst(), Answer.RELEASE);
    }
  }

  void releaseWaiting() {
    waiting.forEach(lease -> answer(lease, Answer.RELEASE));
    waiting.clear();
  }

  /** Interrupts the running handlers, because the worker no longer waits for them. */
  void abandon() {
    abandoned = true;
    for (Lease lease : all.values()) {
      if (lease.thread != null) {
        lease.thread.interrupt();
      }
    }
  }

  /** Releases those that wait, and interrupts those that run. Returns the latter. */
  List<ReceivedEvent> expire(List<String> ackIds) {
    List<ReceivedEvent> interrupted = new ArrayList<>();
    for (String ackId : ackIds) {
      Lease lease = all.get(ackId);
      if (lease == null || lease.expired || lease.answer != null) {
        continue;
      }
      lease.expired = true;
      if (lease.thread == null) {
        answer(lease, Answer.RELEASE);
      } else {
        lease.thread.interrupt();
        interrupted.add(lease.event);
      }
    }
    waiting.removeIf(lease -> lease.expired);
    return interrupted;
  }

  /**
   * Forgets an event whose answer has a result. Returns it if the listener must hear of that: if an
   * ack was accepted, or if its rejection is the first sign that the lease has expired.
   */
  @Nullable ReceivedEvent result(String ackId, boolean accepted) {
    Lease lease = all.get(ackId);
    if (lease == null || lease.answer == null) {
      return null;
    }
    all.remove(ackId);
    return lease.answer.kind() == Answer.Kind.ACK && (accepted || !lease.expired)
        ? lease.event
        : null;
  }

  /** The ack ids without a result. */
  List<String> inProgress() {
    return all.keySet().stream().limit(IDS_MAX).toList();
  }

  /**
   * Prepares the answers for a new stream.
   *
   * @param named what its join has named. The node expects an answer for each, also if the previous
   *     stream has brought the result since then
   */
  void repeatAnswers(List<String> named) {
    unsent.clear();
    for (Lease lease : all.values()) {
      if (lease.answer != null) {
        send(lease.ackId, lease.answer);
      }
    }
    named.stream().filter(id -> !all.containsKey(id)).forEach(id -> send(id, Answer.RELEASE));
  }

  /** Removes the answers that have gathered, in as few requests as possible. */
  List<WorkRequest> takeUnsent() {
    List<WorkRequest> requests = new ArrayList<>();
    unsent.forEach(
        (answer, ids) -> {
          for (int i = 0; i < ids.size(); i += IDS_MAX) {
            requests.add(answer.request(ids.subList(i, Math.min(ids.size(), i + IDS_MAX))));
          }
        });
    unsent.clear();
    return requests;
  }

  boolean hasUnsent() {
    return !unsent.isEmpty();
  }

  boolean hasWaiting() {
    return !waiting.isEmpty();
  }

  int running() {
    return running;
  }

  /** How many events have begun, or are answered, and have no result. */
  int unconfirmed() {
    return all.size() - waiting.size();
  }
}
