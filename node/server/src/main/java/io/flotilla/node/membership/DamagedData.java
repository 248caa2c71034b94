package io.flotilla.node.membership;

import io.flotilla.node.disk.DiskStatus;
import io.flotilla.node.raft.disk.RaftGroupFolders;
import io.flotilla.proto.internal.v1.DescribeRaftGroupsRequest;
import io.flotilla.proto.internal.v1.DescribeRaftGroupsResponse;
import io.flotilla.proto.internal.v1.PartitionCopy;
import io.flotilla.proto.internal.v1.RaftGroupCopy;
import io.flotilla.task.TaskThread;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes the damaged data that a start has moved aside, if the rebuilt replicas need its space. It
 * stays while a Raft group of this node has no healthy majority on other nodes, because it may then
 * hold the last copy of events. For the same reason only an operator deletes it after a forced
 * recovery. Runs on its own thread, while there is such data.
 */
public final class DamagedData implements AutoCloseable {

  /** Its folder, in the node's. */
  public static final String FOLDER = "damaged";

  private static final Logger LOG = LoggerFactory.getLogger(DamagedData.class);
  private static final Duration CHECK_INTERVAL = Duration.ofSeconds(2);
  private static final Duration RESPONSE_MAX = Duration.ofSeconds(2);

  /** This share of the disk should be free after the rebuilds, or replicas would move away. */
  private static final int FREE_SHARE = 5;

  private final Path folder;
  private final Supplier<DiskStatus> disk;
  private final TaskThread thread =
      new TaskThread("flotilla-damaged", "could not check or delete damaged data; retrying");

  /**
   * Where the longest log of each group ended at the previous check. Healthy replicas have got
   * there.
   */
  private final Map<Long, Long> earlierEnds = new HashMap<>();

  private List<Long> reported = List.of();

  public DamagedData(Path nodeDir, Supplier<DiskStatus> disk) {
    this.folder = nodeDir.resolve(FOLDER);
    this.disk = disk;
  }

  /** Call once this node is registered, so that it knows its Raft groups. */
  public void start(PlacedReplicas replicas, Recovery recovery) {
    if (Files.exists(folder)) {
      thread.repeat(Duration.ZERO, CHECK_INTERVAL, () -> poll(replicas, recovery));
    }
  }

  private void poll(PlacedReplicas replicas, Recovery recovery) {
    Set<Long> groups = replicas.placed();
    boolean rebuilt = groups.stream().allMatch(replicas::isMember);
    if (!Files.exists(folder)) {
      thread.finish();
    } else if ((!rebuilt || !fits(0)) && replicas.router().isCaughtUp()) {
      var request = DescribeRaftGroupsRequest.getDefaultInstance();
      check(
          groups,
          recovery.copies(),
          PeerPoll.askOthers(
              replicas.router(), RESPONSE_MAX, peer -> peer.describeRaftGroups(request)));
    }
  }

  void check(
      Set<Long> groups, DescribeRaftGroupsResponse own, List<DescribeRaftGroupsResponse> others) {
    List<Long> unsafe =
        Stream.concat(
                groups.stream().filter(group -> !isHealthy(group, copies(group, others))),
                recovered(others))
            .distinct()
            .sorted()
            .toList();
    long missing =
        groups.stream()
            .mapToLong(group -> Math.max(0, bytes(group, others) - bytes(group, List.of(own))))
            .sum();
    if (fits(missing)) {
      return;
    }
    if (unsafe.isEmpty()) {
      LOG.warn("deleting {} to make room: other nodes have all its data: {}", folder, disk.get());
      try {
        RaftGroupFolders.delete(folder);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    } else if (!unsafe.equals(reported)) {
      reported = unsafe;
      LOG.warn(
          "the space of {} is needed, but it may hold the last copy of events: other nodes have no"
              + " healthy majority, or were recovered by force raftGroups={}",
          folder,
          unsafe);
    }
  }

  /** The groups in the folder that have been recovered from another replica since. */
  private Stream<Long> recovered(List<DescribeRaftGroupsResponse> others) {
    return others.stream()
        .flatMap(node -> node.getCopiesList().stream())
        .filter(
            copy ->
                IntStream.range(0, copy.getRecoveries())
                    .mapToObj(earlier -> RaftGroupFolders.folderName(copy.getRaftGroup(), earlier))
                    .anyMatch(name -> Files.exists(folder.resolve(name))))
        .map(RaftGroupCopy::getRaftGroup);
  }

  private boolean fits(long bytes) {
    DiskStatus now = disk.get();
    return now.freeBytes() - bytes >= now.totalBytes() / FREE_SHARE + now.rejectBelow();
  }

  private boolean isHealthy(long group, Map<String, RaftGroupCopy> copies) {
    RaftGroupCopy newest =
        copies.values().stream()
            .max(Comparator.comparingLong(RaftGroupCopy::getLastIndex))
            .orElse(null);
    Long end = newest == null ? null : earlierEnds.put(group, newest.getLastIndex());
    if (newest == null || end == null || newest.getLeader().isEmpty()) {
      return false;
    }
    long healthy =
        newest.getMembersList().stream()
            .flatMap(member -> Stream.ofNullable(copies.get(member)))
            .filter(copy -> copy.getLeader().equals(newest.getLeader()))
            .filter(copy -> !copy.getStopped() && !copy.getDamaged() && copy.getLastIndex() >= end)
            .count();
    return 2 * healthy > newest.getMembersCount();
  }

  /** The group's replicas on these nodes, by peer id. */
  private static Map<String, RaftGroupCopy> copies(
      long group, List<DescribeRaftGroupsResponse> nodes) {
    Map<String, RaftGroupCopy> copies = new HashMap<>();
    for (DescribeRaftGroupsResponse node : nodes) {
      node.getCopiesList().stream()
          .filter(copy -> copy.getRaftGroup() == group)
          .forEach(copy -> copies.put(node.getPeer(), copy));
    }
    return copies;
  }

  private static long bytes(long group, List<DescribeRaftGroupsResponse> nodes) {
    return copies(group, nodes).values().stream()
        .mapToLong(
            copy ->
                copy.getPartitionsList().stream().mapToLong(PartitionCopy::getStoredBytes).sum())
        .max()
        .orElse(0);
  }

  @Override
  public void close() {
    thread.finish();
  }
}
