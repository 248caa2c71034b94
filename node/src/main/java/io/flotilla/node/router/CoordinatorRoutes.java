package io.flotilla.node.router;

import io.flotilla.node.config.ClusterNode;
import io.flotilla.node.controller.Controller;
import io.flotilla.node.core.metadata.MetadataImage;
import io.flotilla.node.core.metadata.RaftGroupInfo;
import io.flotilla.node.model.Coordinators;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.raft.group.AddressBook;
import io.grpc.ManagedChannel;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Finds the coordinator of a consumer group. A coordinator is created when it is first needed.
 * Thread-safe.
 */
public final class CoordinatorRoutes {

  private static final int REPLICAS = 3;
  private static final Duration MAKING_MAX = Duration.ofSeconds(10);

  private final Router router;
  private final AddressBook addresses;
  private final PeerChannels channels;

  public CoordinatorRoutes(Router router, AddressBook addresses, PeerChannels channels) {
    this.channels = channels;
    this.router = router;
    this.addresses = addresses;
  }

  /** Whether a coordinator has been created, even if the local metadata does not show it yet. */
  public CompletableFuture<Boolean> isMade(long coordinator) {
    return isKnown(coordinator)
        ? CompletableFuture.completedFuture(true)
        : router.catchUp().handle((done, fault) -> isMade(coordinator, fault));
  }

  private boolean isMade(long coordinator, @Nullable Throwable fault) {
    boolean known = isKnown(coordinator);
    if (!known && fault != null) {
      // Returning false would imply that its consumer groups have no committed offsets.
      throw FlotillaException.notLeader(
          "this node does not know yet whether coordinator " + coordinator + " exists", null);
    }
    return known;
  }

  private boolean isKnown(long coordinator) {
    return router.image().groups().containsKey(coordinator);
  }

  /** The leader of a coordinator. */
  public Route leaderOf(long coordinator) {
    RaftGroupInfo group = router.image().groups().get(coordinator);
    return group == null
        ? new Route.Nowhere("coordinator " + coordinator + " has not been created yet")
        : router.leaderOf(group, "coordinator " + coordinator, () -> true);
  }

  /** A connection to a node for a member's session. */
  public ManagedChannel sessionChannel(int node, String sessionToken) {
    ClusterNode at = router.address(node);
    return channels.forSession(at.host(), at.grpcPort(), sessionToken);
  }

  /** Creates the coordinator of a consumer group. Completes immediately if it exists. */
  public CompletableFuture<Void> make(String consumerGroup) {
    long coordinator = Coordinators.of(consumerGroup);
    if (isKnown(coordinator)) {
      return CompletableFuture.completedFuture(null);
    }
    MetadataImage image = router.image();
    int expected = Math.min(REPLICAS, addresses.nodes().size());
    if (image.nodes().size() < expected) {
      // A coordinator created now would get its missing replicas only after a delay.
      return CompletableFuture.failedFuture(
          FlotillaException.notLeader(
              "coordinator " + coordinator + " waits for " + expected + " nodes to register",
              null));
    }
    return router
        .propose(Controller.coordinatorCommand(coordinator), MAKING_MAX)
        .thenApply(done -> null);
  }
}
