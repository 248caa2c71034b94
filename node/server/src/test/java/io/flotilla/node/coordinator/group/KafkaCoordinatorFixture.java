package io.flotilla.node.coordinator.group;

import io.flotilla.node.core.group.Groups;
import io.flotilla.node.core.metadata.MetadataImage;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.model.PartitionId;
import io.flotilla.node.model.Time;
import io.flotilla.proto.internal.v1.KafkaCallRequest;
import io.flotilla.proto.internal.v1.KafkaCallResponse;
import io.flotilla.proto.state.v1.ConsumerGroupCommand;
import io.flotilla.proto.state.v1.ConsumerGroupOutcome;
import io.flotilla.proto.state.v1.CoordinatorCommand;
import io.flotilla.task.ManualTimers;
import io.flotilla.task.Slots;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** A coordinator of Kafka clients whose log and clock a test fakes. Topic t1 has 2 partitions. */
abstract class KafkaCoordinatorFixture {
  static final int SESSION_MS = 3_000;
  static final int REBALANCE_MS = 10_000;
  static final long P0 = new PartitionId(1, 0).toLong();
  static final long P1 = new PartitionId(1, 1).toLong();

  final Groups replica = new Groups();
  final ManualTimers timers = new ManualTimers();
  final Slots joining = new Slots(1 << 20);
  long nowMs = 1;
  int recoveries;
  int topics = 1;
  boolean majority = true;
  KafkaCoordinator coordinator = elected();

  KafkaCoordinator elected() {
    Time time =
        new Time() {
          @Override
          public long unixMs() {
            return nowMs;
          }

          @Override
          public long nanos() {
            return nowMs * 1_000_000;
          }
        };
    var host = new KafkaHost(0, replica::machine, this::replicate, this::metadata, time, joining);
    KafkaCoordinator next = new KafkaCoordinator(host, timers::after, Duration.ofDays(7));
    next.lead();
    return next;
  }

  MetadataImage metadata() {
    return GrpcCoordinatorTest.topics(topics, 2, recoveries);
  }

  CompletableFuture<ConsumerGroupOutcome> replicate(ConsumerGroupCommand command) {
    if (!majority) {
      return CompletableFuture.failedFuture(GrpcCoordinator.notLeader(0));
    }
    var stamped = command.toBuilder().setGenerationMin(metadata().generationMin(0));
    var entry = CoordinatorCommand.newBuilder().setTimeUnixMs(nowMs).addCommands(stamped);
    ConsumerGroupOutcome outcome = replica.apply(entry.build()).get(0);
    timers.after(0, () -> coordinator.settle(Groups.GROUP));
    return outcome.getErrorValue() == 0
        ? CompletableFuture.completedFuture(outcome)
        : CompletableFuture.failedFuture(
            new FlotillaException(outcome.getError(), outcome.getMessage()));
  }

  void pass(long ms) {
    for (long end = nowMs + ms; nowMs < end; ) {
      nowMs += 100;
      timers.pass(100);
    }
  }

  CompletableFuture<KafkaCallResponse> call(KafkaCallRequest.Builder request) {
    return CompletableFuture.completedFuture(request.setGroup(Groups.GROUP).build())
        .thenCompose(coordinator::call);
  }

  static KafkaCallRequest.Builder from(String id, int generation) {
    return KafkaCallRequest.newBuilder().setMemberId(id).setGeneration(generation);
  }
}
