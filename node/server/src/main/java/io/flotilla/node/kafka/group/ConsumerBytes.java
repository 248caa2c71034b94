package io.flotilla.node.kafka.group;

import com.google.common.base.Strings;
import io.flotilla.kafka.wire.message.ConsumerProtocolAssignment;
import io.flotilla.kafka.wire.message.ConsumerProtocolSubscription;
import io.flotilla.kafka.wire.protocol.ApiMessage;
import io.flotilla.kafka.wire.protocol.ByteBufferAccessor;
import io.flotilla.kafka.wire.protocol.MessageUtil;
import io.flotilla.node.kafka.call.Call;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.proto.internal.v1.KafkaAssignment;
import io.flotilla.proto.internal.v1.KafkaCallResponse;
import io.flotilla.proto.internal.v1.KafkaJoin;
import io.flotilla.proto.state.v1.GroupTopic;
import io.flotilla.proto.state.v1.MemberState;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * The subscriptions and assignments of the protocol type "consumer". They are parsed to show what a
 * group reads, to keep its offsets, and where the coordinator changes assignments. Bytes that do
 * not parse are no error. Stateless.
 */
final class ConsumerBytes {
  static final String TYPE = "consumer";

  private ConsumerBytes() {}

  /** Sets the member's topics, rack and partitions, or marks its subscription as opaque. */
  static void subscription(byte[] bytes, KafkaJoin.Builder join, Call call) {
    MemberState.Builder member = join.getMemberBuilder();
    ConsumerProtocolSubscription parsed =
        parse(
            bytes,
            call,
            ConsumerProtocolSubscription.HIGHEST_SUPPORTED_VERSION,
            ConsumerProtocolSubscription::new);
    if (parsed == null) {
      member.getKafkaBuilder().setOpaque(true);
    } else {
      member.addAllTopics(parsed.topics()).setRack(Strings.nullToEmpty(parsed.rackId()));
      parsed
          .ownedPartitions()
          .forEach(
              one ->
                  join.addOwnedBuilder().setTopic(one.topic()).addAllPartitions(one.partitions()));
    }
  }

  static void assignment(byte[] bytes, KafkaAssignment.Builder to, Call call) {
    ConsumerProtocolAssignment parsed = parseAssignment(bytes, call);
    if (parsed != null) {
      to.setPlain(parsed.userData() == null || !parsed.userData().hasRemaining());
      parsed
          .assignedPartitions()
          .forEach(
              one ->
                  to.addTopicsBuilder().setTopic(one.topic()).addAllPartitions(one.partitions()));
    }
  }

  /** The leader's assignment, unless the coordinator has listed other partitions. */
  static byte[] synced(KafkaCallResponse response, Call call) {
    byte[] bytes = response.getMember().getAssignment().toByteArray();
    if (!response.getListsAssigned()) {
      return bytes;
    }
    ConsumerProtocolAssignment parsed = parseAssignment(bytes, call);
    var assignment =
        new ConsumerProtocolAssignment()
            .setUserData(parsed == null ? ByteBuffer.allocate(0) : parsed.userData());
    response
        .getPartitionsList()
        .forEach(one -> add(assignment, one.getTopic(), one.getPartitionsList()));
    return bytes(assignment);
  }

  private static @Nullable ConsumerProtocolAssignment parseAssignment(byte[] bytes, Call call) {
    return parse(
        bytes,
        call,
        ConsumerProtocolAssignment.HIGHEST_SUPPORTED_VERSION,
        ConsumerProtocolAssignment::new);
  }

  /** Later versions only add fields. */
  private static <T> @Nullable T parse(
      byte[] bytes, Call call, short newest, BiFunction<ByteBufferAccessor, Short, T> parser) {
    try {
      ByteBufferAccessor reader = call.reader(bytes);
      short version = reader.readShort();
      return version < 0 ? null : parser.apply(reader, (short) Math.min(version, newest));
    } catch (RuntimeException opaque) {
      if (opaque instanceof FlotillaException throttled && throttled.retryAfter() != null) {
        throw throttled;
      }
      return null;
    }
  }

  static byte[] subscriptionOf(List<String> topics) {
    return bytes(new ConsumerProtocolSubscription().setTopics(topics));
  }

  static byte[] assignmentOf(Map<GroupTopic, List<Integer>> partitions) {
    ConsumerProtocolAssignment assignment = new ConsumerProtocolAssignment();
    partitions.forEach((topic, numbers) -> add(assignment, topic.getName(), numbers));
    return bytes(assignment);
  }

  private static void add(ConsumerProtocolAssignment to, String topic, List<Integer> numbers) {
    var some = new ConsumerProtocolAssignment.TopicPartition();
    to.assignedPartitions().add(some.setTopic(topic).setPartitions(numbers));
  }

  private static byte[] bytes(ApiMessage message) {
    return MessageUtil.toVersionPrefixedBytes((short) 0, message);
  }
}
