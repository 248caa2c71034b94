package io.flotilla.node.broker.intake;

import com.google.common.primitives.Longs;
import io.flotilla.batch.KafkaBatch;
import io.flotilla.batch.OpenedBatch;
import io.flotilla.node.core.metadata.TopicInfo;
import io.flotilla.node.model.KafkaRefusal;
import io.flotilla.proto.types.v1.Event;

/**
 * Kafka's limits for the distance of a record's timestamp from the leader's clock. They are
 * settings of Kafka's protocol, and do not apply to gRPC producers.
 */
final class TimestampRule implements EventRule {
  private static final long NONE = Long.MAX_VALUE;

  @Override
  public void check(Incoming batch) {
    OpenedBatch opened = batch.opened();
    if (opened == null || !KafkaBatch.isIn(opened.batch())) {
      return;
    }
    TopicInfo topic = batch.topic();
    long nowMs = batch.nowMs();
    long both = limit(topic, "message.timestamp.difference.max.ms", NONE);
    long before = limit(topic, "message.timestamp.before.max.ms", both);
    long after = limit(topic, "message.timestamp.after.max.ms", both);
    if (topic.settings().getLogAppendTime()
        || (before >= nowMs && opened.batch().getMaxTimestampUnixMs() - nowMs <= after)) {
      return;
    }
    for (Event record : batch.outline().get()) {
      long ahead = record.getTimestampUnixMs() - nowMs;
      if (ahead > after || -ahead > before) {
        throw KafkaRefusal.INVALID_TIMESTAMP.because(
            "a record's timestamp is %d ms %s the broker's time; topic \"%s\" allows %d"
                .formatted(
                    Math.abs(ahead),
                    ahead > 0 ? "after" : "before",
                    topic.name(),
                    ahead > 0 ? after : before));
      }
    }
  }

  /** A gRPC client may have stored any text. */
  private static long limit(TopicInfo topic, String name, long otherwise) {
    Long ms = Longs.tryParse(topic.settings().getKafkaSettingsOrDefault(name, ""));
    return ms == null || ms < 0 || ms == NONE ? otherwise : ms;
  }
}
