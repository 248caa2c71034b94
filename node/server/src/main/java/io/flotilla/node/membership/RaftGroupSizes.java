package io.flotilla.node.membership;

import io.flotilla.node.controller.RaftGroupBytes;
import io.flotilla.node.core.metadata.RaftGroupInfo;
import io.flotilla.node.model.NodeIdentity;
import io.flotilla.node.raft.group.RebuildStatus;
import io.flotilla.node.router.Router;
import io.flotilla.proto.internal.v1.DescribeRaftGroupsRequest;
import io.flotilla.proto.internal.v1.DescribeRaftGroupsResponse;
import io.flotilla.proto.internal.v1.PartitionCopy;
import io.flotilla.proto.internal.v1.RaftGroupCopy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/**
 * Queries all nodes for the stored bytes of their Raft groups. Blocks until all have responded, for
 * at most two seconds. Thread-safe.
 */
public record RaftGroupSizes(Router router, Recovery recovery)
    implements Supplier<Map<Long, RaftGroupBytes>> {

  private static final Duration RESPONSE_MAX = Duration.ofSeconds(2);

  @Override
  public Map<Long, RaftGroupBytes> get() {
    DescribeRaftGroupsRequest request = DescribeRaftGroupsRequest.getDefaultInstance();
    List<DescribeRaftGroupsResponse> responses = new ArrayList<>(List.of(recovery.copies()));
    responses.addAll(
        PeerPoll.askOthers(router, RESPONSE_MAX, peer -> peer.describeRaftGroups(request)));
    Map<Long, RaftGroupBytes> sizes = new HashMap<>();
    for (DescribeRaftGroupsResponse response : responses) {
      int node = NodeIdentity.nodeIdOf(response.getPeer());
      response.getCopiesList().stream()
          .filter(copy -> isWhole(copy) || copy.hasRebuildBytesLeft())
          .forEach(
              copy -> sizes.merge(copy.getRaftGroup(), bytes(node, copy), RaftGroupBytes::larger));
    }
    return sizes;
  }

  /** Whether the replica has opened all of its partitions. */
  private boolean isWhole(RaftGroupCopy copy) {
    RaftGroupInfo group = router.image().group(copy.getRaftGroup());
    return group != null && copy.getPartitionsCount() >= group.partitions().size();
  }

  private static RaftGroupBytes bytes(int node, RaftGroupCopy copy) {
    List<PartitionCopy> partitions = copy.getPartitionsList();
    long appended = partitions.stream().mapToLong(PartitionCopy::getAppendedBytes).sum();
    RebuildStatus rebuild =
        copy.hasRebuildBytesLeft()
            ? new RebuildStatus(copy.getRebuildBytesLeft(), copy.getRebuildObstacle())
            : null;
    return new RaftGroupBytes(
        partitions.stream().mapToLong(PartitionCopy::getStoredBytes).sum(),
        appended,
        Map.of(node, new RaftGroupBytes.Progress(appended, rebuild)));
  }
}
