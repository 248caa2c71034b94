package io.flotilla.client;

import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * An event that waits for its due time.
 *
 * @param key null if it has none
 * @param sizeBytes its size before compression
 * @param user who scheduled it; empty without a login
 * @param revision see {@link Scheduler#withRevision}
 */
@SuppressWarnings("ArrayRecordComponent") // equality by content is written out below
public record ScheduledEvent(
    String id,
    byte @Nullable [] key,
    int partition,
    Instant due,
    int sizeBytes,
    String user,
    long revision) {

  // Not a compact constructor: javac would leave @Nullable of the array out of the class file.
  public ScheduledEvent(
      String id,
      byte @Nullable [] key,
      int partition,
      Instant due,
      int sizeBytes,
      String user,
      long revision) {
    this.id = id;
    this.key = key;
    this.partition = partition;
    this.due = due;
    this.sizeBytes = sizeBytes;
    this.user = user;
    this.revision = revision;
  }

  /** The key as UTF-8 text; null if it has none. */
  public @Nullable String keyText() {
    return key == null ? null : new String(key, StandardCharsets.UTF_8);
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof ScheduledEvent that
        && id.equals(that.id)
        && Arrays.equals(key, that.key)
        && partition == that.partition
        && due.equals(that.due)
        && sizeBytes == that.sizeBytes
        && revision == that.revision
        && user.equals(that.user);
  }

  @Override
  public int hashCode() {
    return 31 * id.hashCode() + Arrays.hashCode(key);
  }
}
