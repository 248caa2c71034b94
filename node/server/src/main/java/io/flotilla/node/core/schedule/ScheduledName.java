package io.flotilla.node.core.schedule;

import com.google.protobuf.ByteString;
import io.flotilla.batch.Murmur2;
import io.flotilla.node.core.log.HashChain;
import io.flotilla.node.store.Keys;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The name of a scheduled event in its topic. Immutable.
 *
 * @param key null if the event has none
 */
public record ScheduledName(String id, @Nullable ByteString key) {

  static final int HASH_BYTES = 16;

  /** Identifies the event in a partition's rows. */
  public ByteString hash() {
    MessageDigest sha256 = HashChain.sha256();
    sha256.update(Keys.of(key == null ? -1 : key.size()));
    sha256.update(key == null ? new byte[0] : key.toByteArray());
    return ByteString.copyFrom(sha256.digest(id.getBytes(StandardCharsets.UTF_8)), 0, HASH_BYTES);
  }

  /**
   * The partitions that may know the name. The last one gets a new event.
   *
   * @param counts each partition count that the topic has had, the present one last
   */
  public List<Integer> partitions(List<Integer> counts) {
    byte[] routed = key == null ? id.getBytes(StandardCharsets.UTF_8) : key.toByteArray();
    List<Integer> partitions = new ArrayList<>();
    for (int count : counts) {
      Integer partition = Murmur2.partition(routed, count);
      partitions.remove(/* element */ partition);
      partitions.add(partition);
    }
    return partitions;
  }
}
