package io.flotilla.node.simulation.backup;

import static java.util.Objects.requireNonNull;

import io.flotilla.node.backup.format.PointName;
import io.flotilla.node.core.log.Histories;
import io.flotilla.node.core.offsets.OffsetRows;
import io.flotilla.node.model.PartitionId;
import io.flotilla.proto.state.v1.AppendOutcome;
import io.flotilla.proto.state.v1.PartitionState;
import io.flotilla.proto.types.v1.Event;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** What was committed in the sources and when, to compare restored clusters with. One thread. */
final class Ledger {
  /** An event with all that a restore must keep. */
  record Stored(long offset, long appendTimeMs, long history, Event event) {}

  /** The end of a log. With its history, it identifies all events before it. */
  private record End(PartitionId partition, long history, long offset) {}

  private record Appended(End before, List<Stored> events) {}

  /** A committed offset. */
  record Input(PartitionId partition, String group, long offset) {}

  /** The end of a worker's output when it committed. */
  record Output(PartitionId partition, long end) {}

  /** A partition at one moment, with the committed offsets of the groups that existed. */
  record Bounds(long start, long end, Map<String, Long> offsets) {}

  /** A cluster at one moment. */
  record Moment(
      Map<PartitionId, Bounds> partitions, long nextTopicId, Map<String, Integer> groupChanges) {}

  /** The start of a point's round, and the start and time of its upload. */
  record Span(Moment from, Moment to, long atMs) {}

  final Set<String> written = new HashSet<>();

  /** When the collector deleted each object. */
  final Map<String, Long> collected = new HashMap<>();

  /** The segments that a fault has deleted. */
  final Set<String> lost = new HashSet<>();

  /** How often each consumer group was created or deleted. */
  final Map<String, Integer> groupChanges = new HashMap<>();

  final Map<Input, Output> outputs = new HashMap<>();

  /** The events that the source's compaction has removed. */
  final Set<Stored> compacted = new HashSet<>();

  /** Whether a recovery of the metadata may have undone a topic's change to compaction. */
  boolean settingsLost;

  /** Whether two copies have written points, and that was not accepted yet. */
  boolean forked;

  /** Whether a recovery or a copy has begun a second history. */
  boolean diverged;

  boolean recovered;

  long lastCollectedPoint;
  String lastObstacle = "";
  private final Map<End, Appended> batches = new HashMap<>();
  private final Map<PointName, Span> spans = new HashMap<>();

  void appended(PartitionId id, AppendOutcome outcome, List<Event> events, Histories histories) {
    long first = outcome.getFirstOffset();
    long history = histories.before(histories.end());
    List<Stored> stored = new ArrayList<>();
    for (Event event : events) {
      stored.add(new Stored(first + stored.size(), outcome.getAppendTimeUnixMs(), history, event));
    }
    batches.put(
        new End(id, history, histories.end()),
        new Appended(new End(id, histories.before(first), first), stored));
  }

  void worked(PartitionId input, String group, long offset, PartitionId out, PartitionState log) {
    outputs.putIfAbsent(new Input(input, group, offset), new Output(out, log.getNextOffset()));
  }

  /** All events that were appended in a range of offsets, in the history of its end. */
  List<Stored> events(PartitionId id, long start, Histories log) {
    List<Stored> all = new ArrayList<>();
    for (End end = new End(id, log.before(log.end()), log.end()); end.offset() > start; ) {
      Appended batch = batches.get(end);
      Invariant.SAME_EVENTS.require(batch != null, "no batch of the source has %s", end);
      all.addAll(0, requireNonNull(batch).events());
      end = batch.before();
    }
    all.removeIf(event -> event.offset() < start);
    return all;
  }

  Moment moment(SimCluster cluster) {
    Map<PartitionId, Bounds> partitions = new HashMap<>();
    for (PartitionId id : cluster.partitions()) {
      PartitionState state = cluster.reader(id).state();
      Map<String, Long> offsets = new HashMap<>();
      OffsetRows.all(cluster.log(id).store, id)
          .forEach(
              (group, row) -> {
                if (row.getGeneration() >= cluster.born.getOrDefault(group, Long.MAX_VALUE)) {
                  offsets.put(group, row.getOffset());
                }
              });
      partitions.put(id, new Bounds(state.getLogStartOffset(), state.getNextOffset(), offsets));
    }
    return new Moment(partitions, cluster.image().nextTopicId(), Map.copyOf(groupChanges));
  }

  void wrote(PointName point, Moment roundBegan, SimCluster cluster, long nowMs) {
    spans.put(point, new Span(roundBegan, moment(cluster), nowMs));
  }

  Span span(PointName point) {
    return requireNonNull(spans.get(point));
  }

  /** Whether an error names an object that a point may lack. */
  boolean excuses(String error, PointName point) {
    return lost.stream().anyMatch(error::contains) || wasCollectedBy(span(point).atMs(), error);
  }

  /** Whether an error names a segment that was deleted, and that a recovery has listed again. */
  boolean wasCollectedBy(long timeMs, String error) {
    return recovered
        && collected.entrySet().stream()
            .filter(one -> one.getKey().contains("/s-") && one.getValue() <= timeMs)
            .anyMatch(one -> error.contains(one.getKey()));
  }
}
