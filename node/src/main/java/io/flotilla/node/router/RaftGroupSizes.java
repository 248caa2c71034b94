package io.flotilla.node.router;

import com.google.common.util.concurrent.Futures;
import com.google.common.util.concurrent.ListenableFuture;
import io.flotilla.node.controller.RaftGroupBytes;
import io.flotilla.node.core.metadata.RaftGroupInfo;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.proto.internal.v1.DescribeGroupsRequest;
import io.flotilla.proto.internal.v1.DescribeGroupsResponse;
import io.flotilla.proto.internal.v1.GroupCopy;
import io.flotilla.proto.internal.v1.PartitionCopy;
import io.flotilla.proto.internal.v1.PeerServiceGrpc;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Queries all nodes for the stored bytes of their Raft groups. Blocks until all have responded, for
 * at most two seconds. Thread-safe.
 */
public record RaftGroupSizes(Router router, Recovery recovery)
    implements Supplier<Map<Long, RaftGroupBytes>> {

  private static final Logger LOG = LoggerFactory.getLogger(RaftGroupSizes.class);
  private static final long ANSWER_SECONDS_MAX = 2;

  @Override
  public Map<Long, RaftGroupBytes> get() {
    List<ListenableFuture<DescribeGroupsResponse>> asked = new ArrayList<>();
    asked.add(Futures.immediateFuture(recovery.copies()));
    for (int node : router.image().nodes().keySet()) {
      if (node != router.nodeId()) {
        try {
          asked.add(
              PeerServiceGrpc.newFutureStub(router.channel(node))
                  .withDeadlineAfter(ANSWER_SECONDS_MAX, TimeUnit.SECONDS)
                  .describeGroups(DescribeGroupsRequest.getDefaultInstance()));
        } catch (FlotillaException e) {
          LOG.debug("could not get the stored bytes of node {}", node, e);
        }
      }
    }
    Map<Long, RaftGroupBytes> sizes = new HashMap<>();
    Objects.requireNonNull(Futures.getUnchecked(Futures.successfulAsList(asked))).stream()
        .filter(Objects::nonNull)
        .flatMap(answer -> answer.getCopiesList().stream())
        .filter(this::isWhole)
        .forEach(copy -> sizes.merge(copy.getGroup(), bytes(copy), RaftGroupBytes::larger));
    return sizes;
  }

  /** Whether the replica has opened all of its partitions. */
  private boolean isWhole(GroupCopy copy) {
    RaftGroupInfo group = router.image().group(copy.getGroup());
    return group != null && copy.getPartitionsCount() >= group.partitions().size();
  }

  private static RaftGroupBytes bytes(GroupCopy copy) {
    List<PartitionCopy> partitions = copy.getPartitionsList();
    return new RaftGroupBytes(
        partitions.stream().mapToLong(PartitionCopy::getStoredBytes).sum(),
        partitions.stream().mapToLong(PartitionCopy::getAppendedBytes).sum());
  }
}
