package io.flotilla.node.broker.work;

import static java.util.Objects.requireNonNull;

import io.flotilla.node.broker.request.RequestContext;
import io.flotilla.node.core.metadata.TopicInfo;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.queue.AckId;
import io.flotilla.node.queue.WorkerWindow;
import io.flotilla.proto.internal.v1.Answer;
import io.flotilla.proto.internal.v1.GrantedEvent;
import io.flotilla.proto.internal.v1.LeaseEventsRequest;
import io.flotilla.proto.types.v1.ErrorReason;
import io.flotilla.proto.v1.JoinWork;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/**
 * Connects a worker's {@link WorkerWindow} to its stream, to the leaders, and to its dead letters.
 * Confined to the stream's serial executor.
 */
final class ServedWorker implements WorkerWindow.Output {
  /** More answers without a result than a worker can have leases. */
  private static final int PENDING_MAX = 3 * WorkChecks.IDS_MAX;

  /** The estimated heap of a lease, and of an answer with its reason. */
  private static final long HELD_BYTES = 200;

  private static final long PENDING_BYTES = 400;

  /** Likewise of an id in the join, and of a partition that it names. Any may be made up. */
  private static final long NAMED_ID_BYTES = 100;

  private static final long NAMED_PARTITION_BYTES = 800;

  final JoinWork join;
  final WorkerWindow window;
  final LeaderLinks links;
  final DeadLetters deadLetters;
  private final WorkResponses responses;
  private final Runnable onChange;
  private final long joinBytes;

  /** The callbacks are those of {@link LeaderLinks}. */
  ServedWorker(
      WorkContext node,
      JoinWork join,
      RequestContext context,
      Executor serial,
      WorkResponses responses,
      Runnable onChange,
      Consumer<String> onCutOff) {
    this.join = join;
    this.responses = responses;
    this.onChange = onChange;
    this.window = new WorkerWindow(Math.max(1, join.getConcurrency()), join.getResumeCount(), this);
    this.links = new LeaderLinks(node, join, window, context, serial, onChange, onCutOff);
    this.deadLetters = new DeadLetters(node, join, context, serial);
    Set<Long> partitions = new HashSet<>();
    for (String text : join.getInProgressList()) {
      AckId id = requireNonNull(AckId.parse(text));
      window.resume(id, LeaderLinks.nowMs());
      partitions.add(id.partitionId());
    }
    this.joinBytes =
        join.getInProgressCount() * NAMED_ID_BYTES + partitions.size() * NAMED_PARTITION_BYTES;
  }

  long heldBytes() {
    return joinBytes + window.held() * HELD_BYTES + window.pending() * PENDING_BYTES;
  }

  /** Takes the worker's answer to some events. */
  void answer(List<String> texts, Answer.Builder answer) {
    if (texts.isEmpty() || texts.size() > WorkChecks.IDS_MAX) {
      throw FlotillaException.invalid(
          "ack_ids must be 1 to " + WorkChecks.IDS_MAX + ", were " + texts.size());
    }
    if (window.pending() + texts.size() > PENDING_MAX) {
      throw new FlotillaException(
          ErrorReason.ERROR_REASON_STREAM_LIMIT,
          "more than " + PENDING_MAX + " answers have no result yet: answer each event once");
    }
    List<String> invalid = new ArrayList<>();
    List<AckId> foreign = new ArrayList<>();
    long nowMs = LeaderLinks.nowMs();
    for (String text : texts) {
      AckId id = AckId.parse(text);
      if (id == null) {
        invalid.add(text);
      } else if (!deadLetters.has(id) && links.has(id.partitionId())) {
        window.answer(id, answer, true, nowMs);
      } else {
        window.forget(id);
        foreign.add(id);
      }
    }
    responses.results(foreign, false);
    if (!invalid.isEmpty()) {
      responses.result(
          invalid, FlotillaException.invalid("these texts are no ack ids of a delivery"));
    }
  }

  @Override
  public void toLeader(LeaseEventsRequest request) {
    links.send(request);
  }

  @Override
  public void leased(long partitionId, List<GrantedEvent> events) {
    TopicInfo topic = links.topic(partitionId);
    for (GrantedEvent event : events) {
      if (event.getDeadLetter()) {
        AckId id = AckId.of(partitionId, event.getLease());
        deadLetters.publish(id, topic, event, answer -> published(id, answer));
      }
    }
    responses.deliver(
        topic, partitionId, events.stream().filter(one -> !one.getDeadLetter()).toList());
  }

  private void published(AckId deadLetter, Answer.Builder answer) {
    window.answer(deadLetter, answer, false, LeaderLinks.nowMs());
    onChange.run();
  }

  @Override
  public void results(List<AckId> ids, boolean accepted) {
    responses.results(ids, accepted);
  }

  @Override
  public void expired(List<AckId> ids) {
    responses.expired(ids.stream().filter(id -> !deadLetters.has(id)).toList());
  }
}
