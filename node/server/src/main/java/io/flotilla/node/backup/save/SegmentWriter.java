package io.flotilla.node.backup.save;

import io.flotilla.node.backup.format.ObjectNames;
import io.flotilla.node.backup.format.SegmentFile;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.model.PartitionId;
import io.flotilla.proto.state.v1.Cycle;
import io.flotilla.proto.state.v1.PartitionCommand;
import io.flotilla.proto.state.v1.PartitionState;
import io.flotilla.proto.state.v1.Segment;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.Future;
import java.util.function.Consumer;

/**
 * Uploads segments of a Raft group side by side, and then commits them in their order. Confined to
 * one thread; used for one step.
 */
final class SegmentWriter {

  /** This many uploaded segments are committed together. */
  private static final int COMMIT_COUNT = 32;

  private record Pending(PartitionId partition, Segment segment, Future<Void> upload) {}

  private final SaveContext context;
  private final long raftGroup;
  private final Cycle cycle;
  private final Consumer<List<PartitionCommand>> commit;
  private final Deque<Pending> pending = new ArrayDeque<>();
  private final List<PartitionCommand> uploaded = new ArrayList<>();

  /**
   * @param commit commits commands, and throws unless all are accepted
   */
  SegmentWriter(
      SaveContext context, long raftGroup, Cycle cycle, Consumer<List<PartitionCommand>> commit) {
    this.context = context;
    this.raftGroup = raftGroup;
    this.cycle = cycle;
    this.commit = commit;
  }

  /**
   * Starts an upload. No snapshot may be open.
   *
   * @param state the log's state in the snapshot from which the batches were read
   */
  void add(PartitionId partition, SegmentFile file, PartitionState state) {
    Segment segment = describe(file, state);
    String name = ObjectNames.segment(raftGroup, partition, segment);
    pending.add(
        new Pending(
            partition, segment, context.uploads().start(context.folder(), name, file.content())));
    while (!pending.isEmpty()
        && (pending.element().upload().isDone() || pending.size() > Uploads.COUNT_MAX)) {
      awaitFirst();
    }
    if (uploaded.size() >= COMMIT_COUNT) {
      commitUploaded();
    }
  }

  /** Uploads a segment, and waits for that. */
  Segment upload(PartitionId partition, SegmentFile file, PartitionState state) {
    Segment segment = describe(file, state);
    String name = ObjectNames.segment(raftGroup, partition, segment);
    context.uploads().put(context.folder(), name, file.content());
    return segment;
  }

  /** Commits consecutive segments that are uploaded, in place of those with the same offsets. */
  void replace(PartitionId partition, List<Segment> segments) {
    List<Segment> further = segments.subList(1, segments.size());
    commit.accept(
        List.of(
            command(partition, segments.get(0)).toBuilder()
                .addAllFurtherSegments(further)
                .build()));
  }

  /** Replaces an evicted segment. That is the only copy, so its replacement is read back first. */
  void replaceEvicted(PartitionId partition, SegmentFile file, PartitionState state) {
    Segment segment = upload(partition, file, state);
    Uploads uploads = context.uploads();
    uploads.awaitRead(
        uploads.readBack(context.folder(), raftGroup, partition, segment), context.folder());
    replace(partition, List.of(segment));
  }

  private Segment describe(SegmentFile file, PartitionState state) {
    return file.describe()
        .setCycle(cycle)
        .setRandom(context.random().getAsLong())
        .setRemovedEvents(state.getCompaction().getRemovedEvents())
        .setCreatedUnixMs(context.time().unixMs())
        .build();
  }

  private static PartitionCommand command(PartitionId partition, Segment segment) {
    return PartitionCommand.newBuilder()
        .setPartitionId(partition.toLong())
        .setAddSegment(segment)
        .build();
  }

  /** Waits for all uploads, and commits them. */
  void finish() {
    while (!pending.isEmpty()) {
      awaitFirst();
    }
    commitUploaded();
  }

  private void awaitFirst() {
    Pending first = pending.remove();
    try {
      context.uploads().await(first.upload(), context.folder());
    } catch (FlotillaException fault) {
      commitUploaded(); // With a bucket that often fails, the backup still advances.
      throw fault;
    }
    uploaded.add(command(first.partition(), first.segment()));
  }

  private void commitUploaded() {
    if (!uploaded.isEmpty()) {
      commit.accept(List.copyOf(uploaded));
      uploaded.clear();
    }
  }
}
