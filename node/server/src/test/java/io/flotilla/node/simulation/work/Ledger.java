package io.flotilla.node.simulation.work;

import static io.flotilla.node.simulation.work.Invariant.COUNTS;
import static io.flotilla.node.simulation.work.Invariant.DEAD_LETTER_EXISTS;
import static io.flotilla.node.simulation.work.Invariant.FAIR_RETRIES;
import static io.flotilla.node.simulation.work.Invariant.KEY_ORDER;
import static io.flotilla.node.simulation.work.Invariant.LEASES_HOLD;
import static io.flotilla.node.simulation.work.Invariant.NOTHING_IS_LOST;
import static java.util.Objects.requireNonNull;

import io.flotilla.node.core.work.WorkRows;
import io.flotilla.node.queue.Receipt;
import io.flotilla.proto.internal.v1.Answer;
import io.flotilla.proto.internal.v1.AnswerKind;
import io.flotilla.proto.internal.v1.RetryPolicy;
import io.flotilla.proto.state.v1.Attempts;
import io.flotilla.proto.state.v1.Lease;
import io.flotilla.proto.state.v1.OffsetState;
import io.flotilla.proto.state.v1.ResolveFailing;
import io.flotilla.proto.state.v1.WorkCommand;
import io.flotilla.proto.state.v1.WorkState;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A plain list of one partition's events, and of what the workers did with them. It judges each
 * command that is applied, and the rows. One thread.
 */
final class Ledger {
  enum Kind {
    FINE,
    FAILS,
    CRASHES,
    UNDECODABLE
  }

  enum State {
    OPEN,
    BEFORE_THE_START,
    ACKED,
    DEAD_LETTERED,
    SKIPPED,
    REMOVED
  }

  /** A lease, and what its own worker has done with it. */
  static final class Grant {
    Lease lease;
    long safeUntilMs;
    long expiredMs = Long.MAX_VALUE;
    boolean continued;
    boolean outdated; // by a reset or a redrive
    boolean running;
    boolean nacked;
    boolean noRetry;
    long retryMs = Long.MAX_VALUE;

    Grant(Lease lease, long grantedMs) {
      this.lease = lease;
      this.safeUntilMs = grantedMs + lease.getDurationMs();
    }
  }

  /** An event. */
  static final class Entry {
    final int offset;
    final String key; // empty = it has no order
    final Kind kind;
    final Map<Long, Grant> grants = new HashMap<>();
    boolean inLog = true;
    boolean hasDeadLetter;
    boolean acked; // by any worker, since the last reset
    long lastLease;
    State state = State.OPEN;
    @Nullable Grant grant;
    @Nullable Attempts attempts;
    long retryMs;

    Entry(int offset, String key, Kind kind) {
      this.offset = offset;
      this.key = key;
      this.kind = kind;
    }

    Attempts attempts() {
      return attempts == null ? Attempts.getDefaultInstance() : attempts;
    }

    void forgetAnswers() {
      acked = false;
      grants.values().forEach(one -> one.outdated = true);
    }

    void become(State next) {
      state = next;
      grant = null;
      attempts = null;
      retryMs = 0;
    }

    @Override
    public String toString() {
      return "%d, key \"%s\", %s, %s, in the log: %s, %s%s"
          .formatted(offset, key, kind, state, inLog, attempts(), grant == null ? "" : grant.lease);
    }
  }

  final List<Entry> events = new ArrayList<>();

  private final World world;

  private int deadLettered;
  private int skipped;

  Ledger(World world) {
    this.world = world;
  }

  Entry at(long offset) {
    return events.get((int) offset);
  }

  void appended(String key, Kind kind) {
    boolean hasOrder = !world.unordered && kind != Kind.UNDECODABLE;
    events.add(new Entry(events.size(), hasOrder ? key : "", kind));
  }

  private RetryPolicy policy(Grant grant) {
    return requireNonNull(world.takes.get(grant.lease.getTake())).getPolicy();
  }

  /** The group begins at an offset. */
  void reset(long offset) {
    deadLettered = 0;
    skipped = 0;
    events.forEach(Entry::forgetAnswers);
    events.forEach(one -> one.become(one.offset < offset ? State.BEFORE_THE_START : State.OPEN));
  }

  /** A worker's node has got a lease. */
  Grant granted(Receipt id) {
    Grant grant = at(id.offset()).grants.get(id.number());
    LEASES_HOLD.require(grant != null, "the lease is not stored", id);
    return requireNonNull(grant);
  }

  /** A worker sends an answer, which may be for any lease. */
  void answered(Receipt id, Answer answer) {
    Grant grant = requireNonNull(at(id.offset()).grants.get(id.number()));
    if (grant.outdated || answer.getKind() == AnswerKind.ANSWER_KIND_EXTEND) {
      return;
    }
    grant.running = false;
    at(id.offset()).acked |= answer.getKind() == AnswerKind.ANSWER_KIND_ACK;
    if (answer.getKind() == AnswerKind.ANSWER_KIND_NACK) {
      int ms = answer.hasBackoffMs() ? answer.getBackoffMs() : backoffMs(at(id.offset()), grant);
      grant.nacked = true;
      grant.noRetry |= answer.getNoRetry();
      grant.retryMs = Math.min(grant.retryMs, world.nowMs + ms);
    }
  }

  private int backoffMs(Entry event, Grant grant) {
    int doubled = policy(grant).getMinBackoffMs() << event.attempts().getFailures();
    return Math.min(doubled, policy(grant).getMaxBackoffMs());
  }

  /** A worker hears that its ack has succeeded. */
  void confirmed(Receipt id) {
    Entry event = at(id.offset());
    boolean wasReset = requireNonNull(event.grants.get(id.number())).outdated;
    LEASES_HOLD.require(
        event.state != State.OPEN || !event.inLog || wasReset || isDone(event),
        "its ack was confirmed",
        event);
  }

  private static boolean isDone(Entry event) {
    return event.grant != null && event.grant.lease.getDone();
  }

  /** A worker hears that an extension has succeeded. */
  void extended(Receipt id, long sentMs) {
    Grant grant = granted(id);
    grant.safeUntilMs = Math.max(grant.safeUntilMs, sentMs + grant.lease.getDurationMs());
    LEASES_HOLD.require(
        grant.expiredMs >= grant.safeUntilMs, "its extension was confirmed", at(id.offset()));
  }

  /**
   * @param builtMs when the dispatcher built the command
   */
  void applied(WorkCommand command, long builtMs) {
    for (long offset : command.getDoneList()) {
      Grant grant = requireNonNull(at(offset).grant);
      grant.lease = grant.lease.toBuilder().setDone(true).build();
    }
    for (long offset : command.getAckedList()) {
      Grant grant = at(offset).grant;
      LEASES_HOLD.require(at(offset).acked, "no worker has sent an ack", at(offset));
      KEY_ORDER.require(
          grant == null || !grant.running || builtMs >= grant.safeUntilMs,
          "its key goes on while it runs",
          at(offset));
      at(offset).become(State.ACKED);
    }
    for (long offset : command.getDeadLetteredList()) {
      DEAD_LETTER_EXISTS.require(at(offset).hasDeadLetter, "it was not published", at(offset));
      at(offset).become(State.DEAD_LETTERED);
      deadLettered++;
    }
    for (long offset : command.getReleasedList()) {
      Grant grant = at(offset).grant;
      LEASES_HOLD.require(
          grant != null && !grant.running && !isDone(at(offset)),
          "it is released while its worker has it",
          at(offset));
      at(offset).grant = null;
    }
    command.getFailedList().forEach(one -> failed(at(one.getOffset()), one.getAttempts(), builtMs));
    for (long offset : command.getRemovedList()) {
      Entry event = at(offset);
      NOTHING_IS_LOST.require(!event.inLog, "it counts as removed", event);
      LEASES_HOLD.require(event.grant == null, "it is removed while it has a lease", event);
      event.become(event.state == State.OPEN ? State.REMOVED : event.state);
    }
    command.getLeasesList().forEach(lease -> leased(at(lease.getOffset()), lease, builtMs));
  }

  private void failed(Entry event, Attempts next, long builtMs) {
    Grant grant = event.grant;
    Attempts before = event.attempts();
    LEASES_HOLD.require(!isDone(event), "it stays open after a late ack", event);
    if (grant == null) {
      event.retryMs = 0;
      FAIR_RETRIES.require(
          event.kind == Kind.UNDECODABLE || next.getExpiries() < before.getExpiries(),
          "it fails without a lease",
          event);
    } else if (grant.lease.getDeadLetter()) {
      DEAD_LETTER_EXISTS.require(next.getParked(), "its dead letter has failed", event);
    } else {
      boolean lost = next.getExpiries() > before.getExpiries();
      LEASES_HOLD.require(
          lost ? builtMs >= grant.safeUntilMs : grant.nacked,
          "its lease ends without a cause",
          event);
      grant.expiredMs = lost ? builtMs : grant.expiredMs;
      boolean counts = next.getFailures() > before.getFailures();
      boolean lostAlone = lost && before.getExpiries() >= 4;
      FAIR_RETRIES.require(!counts || grant.nacked || lostAlone, "it has not failed", event);
      boolean last = counts && before.getFailures() + 1 >= policy(grant).getMaxAttempts();
      FAIR_RETRIES.require(
          next.getParked() == last || (counts && !last && grant.noRetry),
          last ? "it is not parked after its last attempt" : "it is parked too early",
          event);
      long lostMs = lostAlone ? builtMs + backoffMs(event, grant) : Long.MAX_VALUE;
      event.retryMs = counts ? Math.min(grant.retryMs, lostMs) : 0;
    }
    event.grant = null;
    event.attempts = next.getSerializedSize() == 0 ? null : next;
  }

  private void leased(Entry event, Lease lease, long builtMs) {
    LEASES_HOLD.require(event.state == State.OPEN && event.grant == null, "it is leased", event);
    for (Entry other : event.key.isEmpty() ? List.<Entry>of() : events) {
      boolean isFirst = other.offset < event.offset && other.state == State.OPEN && other.inLog;
      if ((isFirst || other.grant != null) && other.key.equals(event.key)) {
        KEY_ORDER.require(false, "offset " + event.offset + " is leased, and overtakes", other);
      }
    }
    Grant grant = event.grants.get(lease.getNumber());
    if (grant == null) {
      grant = new Grant(lease, builtMs);
    } else {
      LEASES_HOLD.require(
          grant.expiredMs < Long.MAX_VALUE && event.lastLease == lease.getNumber(),
          "a late extension continues another lease than the one that expired last",
          event);
      grant.expiredMs = Long.MAX_VALUE;
      grant.continued = true;
    }
    event.lastLease = lease.getNumber();
    if (lease.getDeadLetter()) {
      DEAD_LETTER_EXISTS.require(
          event.attempts().getDeadLetter() && policy(grant).getHasDeadLetterTopic(),
          "it is not to be copied by this worker",
          event);
    } else {
      FAIR_RETRIES.require(
          builtMs >= event.retryMs && !event.attempts().getParked(), "it is not due", event);
    }
    event.grant = grant;
    event.grants.put(lease.getNumber(), grant);
  }

  /** An operator's command was applied. */
  void resolved(ResolveFailing command) {
    for (Entry event : events) {
      boolean named =
          command.getOffsetsList().contains((long) event.offset)
              || (command.hasParkedFromOffset() && event.attempts().getParked());
      if (named && command.getReopenAppendUnixMsCount() > 0) {
        event.become(State.OPEN);
        event.forgetAnswers();
        event.attempts = Attempts.getDefaultInstance();
      } else if (named && command.getEndLeases() && isDone(event)) {
        event.become(State.ACKED);
      } else if (named && (event.grant == null ? event.attempts != null : command.getEndLeases())) {

        skipped += command.getSkip() ? 1 : 0;
        event.become(command.getSkip() ? State.SKIPPED : State.OPEN);
        event.attempts = command.getSkip() ? null : Attempts.getDefaultInstance();
      }
    }
  }

  /** Compares the rows with the list. Retention settles events without a command's word. */
  void audit(OffsetState row, WorkRows rows) {
    WorkState work = row.getWork();
    BitSet open = new BitSet();
    Map<Long, Lease> leases = new HashMap<>();
    rows.blocks(0, Integer.MAX_VALUE)
        .forEach(
            (number, block) -> {
              int first = (int) (number * WorkRows.BLOCK_OFFSETS);
              WorkRows.open(block).stream().forEach(bit -> open.set(first + bit));
              block.getLeasesList().forEach(lease -> leases.put(lease.getOffset(), lease));
            });
    var failing = rows.failing(0, Integer.MAX_VALUE);
    COUNTS.require(
        work.getOpenEvents() == open.cardinality()
            && open.length() <= work.getScannedOffset()
            && row.getOffset() == (open.isEmpty() ? work.getScannedOffset() : open.nextSetBit(0))
            && work.getLeasedEvents() == leases.size()
            && work.getFailingEvents() == failing.size()
            && work.getParkedEvents()
                == failing.values().stream().filter(Attempts::getParked).count(),
        "the rows have other counts",
        row);
    open.set((int) work.getScannedOffset(), events.size());
    leases.forEach(
        (offset, lease) -> {
          Grant grant = at(offset).grant;
          LEASES_HOLD.require(grant != null && grant.lease.equals(lease), "not granted", lease);
        });
    failing
        .keySet()
        .forEach(one -> COUNTS.require(at(one).attempts != null, "not failed", at(one)));
    for (Entry event : events) {
      LEASES_HOLD.require(
          event.grant == null || leases.containsKey((long) event.offset), "no lease", event);
      if (event.state == State.OPEN && !event.inLog && !open.get(event.offset)) {
        event.become(State.REMOVED);
      }
      NOTHING_IS_LOST.require(
          open.get(event.offset) == (event.state == State.OPEN), "the rows disagree", event);
      COUNTS.require(
          event.attempts == null || failing.containsKey((long) event.offset), "no attempts", event);
    }
    COUNTS.require(
        work.getDeadLetteredEvents() == deadLettered
            && work.getSkippedEvents() == skipped
            && work.getExpiredEvents() + work.getSupersededEvents() <= count(State.REMOVED),
        "the totals are wrong",
        row);
  }

  long count(State state) {
    long count = 0;
    for (Entry event : events) {
      count += event.state == state ? 1 : 0;
    }
    return count;
  }

  /** The events that any free worker could get now. Suspects may have to wait. */
  List<Entry> ready() {
    Set<String> busyKeys = new HashSet<>();
    events.stream().filter(one -> one.grant != null).forEach(one -> busyKeys.add(one.key));
    List<Entry> ready = new ArrayList<>();
    for (Entry event : events) {
      Attempts attempts = event.attempts();
      if (event.state == State.OPEN
          && (event.key.isEmpty() || busyKeys.add(event.key))
          && event.inLog
          && event.grant == null
          && !attempts.getParked()
          && attempts.getDueUnixMs() < world.nowMs
          && attempts.getExpiries() < 2) {
        ready.add(event);
      }
    }
    return ready;
  }

  /** The first event that is leased, or is open and does not wait for an operator. */
  @Nullable Entry firstUndone(boolean copiesDeadLetters) {
    Set<String> parkedKeys = new HashSet<>();
    for (Entry event : events) {
      if (event.state != State.OPEN || parkedKeys.contains(event.key)) {
        continue;
      }
      Attempts attempts = event.attempts();
      boolean waits = attempts.getParked() && !(attempts.getDeadLetter() && copiesDeadLetters);
      if (!waits || !event.inLog || event.grant != null) {
        return event;
      } else if (!event.key.isEmpty()) {
        parkedKeys.add(event.key);
      }
    }
    return null;
  }
}
