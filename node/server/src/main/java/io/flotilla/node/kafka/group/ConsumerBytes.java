package io.flotilla.node.kafka.group;

import com.google.common.base.Strings;
import io.flotilla.kafka.wire.message.ConsumerProtocolAssignment;
import io.flotilla.kafka.wire.message.ConsumerProtocolSubscription;
import io.flotilla.kafka.wire.protocol.ApiMessage;
import io.flotilla.kafka.wire.protocol.ByteBufferAccessor;
import io.flotilla.kafka.wire.protocol.MessageUtil;
import io.flotilla.node.kafka.call.Call;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.proto.internal.v1.KafkaPartitions;
import io.flotilla.proto.state.v1.GroupTopic;
import io.flotilla.proto.state.v1.MemberState;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * The subscriptions and assignments of the protocol type "consumer". They are parsed only to show
 * what a group reads, and to keep its offsets. Bytes that do not parse are no error. Stateless.
 */
final class ConsumerBytes {
  static final String TYPE = "consumer";

  private ConsumerBytes() {}

  /** Sets the member's topics and rack, or marks its subscription as opaque. */
  static void subscription(byte[] bytes, MemberState.Builder member, Call call) {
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
    }
  }

  static List<KafkaPartitions> assignment(byte[] bytes, Call call) {
    ConsumerProtocolAssignment parsed =
        parse(
            bytes,
            call,
            ConsumerProtocolAssignment.HIGHEST_SUPPORTED_VERSION,
            ConsumerProtocolAssignment::new);
    return parsed == null
        ? List.of()
        : parsed.assignedPartitions().stream()
            .map(
                one ->
                    KafkaPartitions.newBuilder()
                        .setTopic(one.topic())
                        .addAllPartitions(one.partitions())
                        .build())
            .toList();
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
    partitions.forEach(
        (topic, numbers) ->
            assignment
                .assignedPartitions()
                .add(
                    new ConsumerProtocolAssignment.TopicPartition()
                        .setTopic(topic.getName())
                        .setPartitions(numbers)));
    return bytes(assignment);
  }

  private static byte[] bytes(ApiMessage message) {
    return MessageUtil.toVersionPrefixedBytes((short) 0, message);
  }
}
