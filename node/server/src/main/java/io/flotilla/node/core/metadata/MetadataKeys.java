package io.flotilla.node.core.metadata;

import io.flotilla.node.store.Keys;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/** The keys of table METADATA: row type (8 bytes), then the row's identifier. Stateless. */
final class MetadataKeys {

  static final long COUNTERS = 1;
  static final long NODES = 2;
  static final long TOPICS = 3;
  static final long GROUPS = 4;
  static final long PRODUCER_NAMES = 5;
  static final long ACCESS = 6;
  static final long BACKUP = 7;
  static final long POINT_WRITERS = 8;

  private MetadataKeys() {}

  static byte[] counters() {
    return Keys.of(COUNTERS);
  }

  static byte[] node(int nodeId) {
    return Keys.of(NODES, nodeId);
  }

  static byte[] topic(long topicId) {
    return Keys.of(TOPICS, topicId);
  }

  static byte[] group(long group) {
    return Keys.of(GROUPS, group);
  }

  static byte[] producerName(String name) {
    return named(PRODUCER_NAMES, name);
  }

  static byte[] access(String who) {
    return named(ACCESS, who);
  }

  private static byte[] named(long of, String name) {
    byte[] kind = Keys.of(of);
    byte[] bytes = name.getBytes(StandardCharsets.UTF_8);
    byte[] key = Arrays.copyOf(kind, kind.length + bytes.length);
    System.arraycopy(bytes, 0, key, kind.length, bytes.length);
    return key;
  }
}
