package io.flotilla.node.kafka.call;

import com.google.common.hash.Hashing;
import io.flotilla.kafka.wire.Uuid;
import java.nio.charset.StandardCharsets;

/**
 * Kafka's topic ids. The high half comes from the cluster's id, and the low half is our topic id.
 * Pure.
 */
public final class TopicIds {
  private TopicIds() {}

  public static Uuid of(String clusterId, long topicId) {
    return new Uuid(high(clusterId), topicId);
  }

  /** Our topic id; 0 if no topic of this cluster can have the given one. */
  public static int number(String clusterId, Uuid id) {
    long low = id.getLeastSignificantBits();
    return id.getMostSignificantBits() == high(clusterId) && low > 0 && low <= Integer.MAX_VALUE
        ? (int) low
        : 0;
  }

  /** Not negative, so that the id's text never begins with a dash, like an option. */
  private static long high(String clusterId) {
    return (Hashing.farmHashFingerprint64().hashString(clusterId, StandardCharsets.UTF_8).asLong()
            >>> 1)
        | 1;
  }
}
