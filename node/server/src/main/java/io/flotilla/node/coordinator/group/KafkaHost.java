package io.flotilla.node.coordinator.group;

import io.flotilla.node.core.group.ConsumerGroupMachine;
import io.flotilla.node.core.group.GroupImage;
import io.flotilla.node.core.metadata.MetadataImage;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.model.KafkaRefusal;
import io.flotilla.node.model.Time;
import io.flotilla.proto.state.v1.ConsumerGroupCommand;
import io.flotilla.proto.state.v1.ConsumerGroupOutcome;
import io.flotilla.proto.state.v1.MemberState;
import io.flotilla.proto.state.v1.RemovalReason;
import io.flotilla.task.Slots;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * What the groups of Kafka clients need from their node. Confined to flotilla-coordinator.
 *
 * @param number the coordinator's
 * @param machine its state machine; null while it has applied nothing
 * @param log replicates a command, and completes on flotilla-coordinator
 * @param joining the bytes of members that are not stored yet, for all coordinators
 */
record KafkaHost(
    int number,
    Supplier<@Nullable ConsumerGroupMachine> machine,
    Function<ConsumerGroupCommand, CompletableFuture<ConsumerGroupOutcome>> log,
    Supplier<MetadataImage> metadata,
    Time time,
    Slots joining) {
  static final long JOINING_BYTES_MAX = 32 << 20;

  /** The pause before a failed removal is proposed again. */
  static final long RETRY_MS = 250;

  Map<String, GroupImage> images() {
    ConsumerGroupMachine open = machine.get();
    return open == null ? Map.of() : open.images();
  }

  @Nullable GroupImage image(String group) {
    return images().get(group);
  }

  /** The stored members, by id. */
  Map<String, MemberState> members(String group) {
    GroupImage image = image(group);
    return image == null ? Map.of() : image.members();
  }

  long nextBornGeneration() {
    ConsumerGroupMachine open = machine.get();
    return open == null ? 1 : open.nextBornGeneration();
  }

  long generationMin() {
    return metadata.get().generationMin(number);
  }

  /** The monotonic clock. */
  long nowMs() {
    return time.nanos() / 1_000_000;
  }

  CompletableFuture<ConsumerGroupOutcome> propose(
      String group, long owner, ConsumerGroupCommand.Builder command) {
    return log.apply(command.setGroup(group).setOwner(owner).build());
  }

  CompletableFuture<ConsumerGroupOutcome> remove(
      String group, MemberState member, RemovalReason why) {
    ConsumerGroupCommand.Builder command = ConsumerGroupCommand.newBuilder();
    command.getRemoveBuilder().setMemberId(member.getMemberId()).setReason(why);
    return propose(group, member.getOwner(), command);
  }

  static FlotillaException unknownMember() {
    return KafkaRefusal.UNKNOWN_MEMBER_ID.because("the group has no such member");
  }

  static FlotillaException otherProtocol(String group) {
    return KafkaRefusal.INCONSISTENT_GROUP_PROTOCOL.because(
        "the members of consumer group \"%s\" use another protocol: stop them all first"
            .formatted(group));
  }
}
