package io.flotilla.node.core.offsets;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.flotilla.node.core.log.ApplyContext;
import io.flotilla.node.core.log.KeyPrefix;
import io.flotilla.node.core.log.RowKind;
import io.flotilla.node.store.View;
import io.flotilla.node.store.WriteBatch;
import io.flotilla.proto.state.v1.OffsetCommand;
import io.flotilla.proto.state.v1.OffsetState;
import io.flotilla.proto.state.v1.ResumePoint;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * What "latest" means for the Kafka consumers that were left without an offset. Such a consumer
 * asks for the log's start or its end, and names no group. If its group has been here before, the
 * end would skip events. So it gets the end as of an earlier time.
 *
 * <p>A group's row lists its points, and they go with that list. Stateless.
 */
public final class ResumePoints {
  /** For one group. Beyond it, the point that was set first goes. */
  static final int READERS_MAX = 100;

  private static final RowKind KIND = RowKind.RESUME_POINTS;

  private ResumePoints() {}

  /** A reader's points, by group. */
  public static Map<String, ResumePoint> of(View view, KeyPrefix prefix, long reader) {
    byte[] from = KIND.key(prefix, key(reader, ""));
    byte[] to = Arrays.copyOf(from, from.length + 1);
    to[from.length] = -1; // UTF-8 has no such byte.
    Map<String, ResumePoint> points = new LinkedHashMap<>();
    view.forEach(
        KIND.table(),
        from,
        to,
        (key, value) ->
            points.put(
                new String(Arrays.copyOfRange(key, from.length, key.length), UTF_8),
                prefix.parse(ResumePoint.parser(), value, "a resume point")));
    return points;
  }

  /** Stores a command's point, and returns the group's row that lists it. */
  static OffsetState set(ApplyContext at, OffsetCommand command, OffsetState row) {
    ResumePoint point = command.getResume().toBuilder().setVersion(at.version()).build();
    long reader = point.getReader();
    KIND.put(at.batch(), at.log().prefix(), key(reader, command.getGroup()), point.toByteArray());
    List<Long> readers = new ArrayList<>(without(reader, row).getResumeReadersList());
    readers.add(reader);
    return row.toBuilder()
        .clearResumeReaders()
        .addAllResumeReaders(
            readers.subList(Math.max(0, readers.size() - READERS_MAX), readers.size()))
        .build();
  }

  static OffsetState without(long reader, OffsetState row) {
    return row.toBuilder()
        .clearResumeReaders()
        .addAllResumeReaders(
            row.getResumeReadersList().stream().filter(one -> one != reader).toList())
        .build();
  }

  /** Deletes the points that a group's row no longer lists. */
  static void keepListed(
      WriteBatch batch, KeyPrefix prefix, String group, OffsetState before, OffsetState next) {
    for (long reader : before.getResumeReadersList()) {
      if (!next.getResumeReadersList().contains(reader)) {
        KIND.delete(batch, prefix, key(reader, group));
      }
    }
  }

  private static byte[] key(long reader, String group) {
    byte[] name = group.getBytes(UTF_8);
    return ByteBuffer.allocate(Long.BYTES + name.length).putLong(reader).put(name).array();
  }
}
