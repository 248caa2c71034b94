package io.flotilla.node.router;

import io.flotilla.node.config.ClusterNode;
import io.flotilla.node.controller.MetadataProposer;
import io.flotilla.node.core.metadata.MetadataImage;
import io.flotilla.node.core.metadata.RaftGroupInfo;
import io.flotilla.node.core.metadata.TopicInfo;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.model.Leader;
import io.flotilla.node.model.NodeClock;
import io.flotilla.node.model.NodeIdentity;
import io.flotilla.node.model.PartitionId;
import io.flotilla.node.net.Payer;
import io.flotilla.node.partition.Partition;
import io.flotilla.node.partition.PartitionSet;
import io.flotilla.node.partition.RowSnapshots;
import io.flotilla.node.raft.RaftHost;
import io.flotilla.node.raft.Replica;
import io.flotilla.node.raft.group.AddressBook;
import io.flotilla.node.raft.group.NodeConditions;
import io.flotilla.node.raft.group.RaftGroupStatus;
import io.flotilla.proto.internal.v1.Condition;
import io.flotilla.proto.state.v1.MetadataCommand;
import io.flotilla.proto.state.v1.MetadataOutcome;
import io.flotilla.proto.state.v1.RaftGroupLeader;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Finds the node that is responsible for a partition or for the metadata: this one, or another.
 * Uses the local Raft state first, then the metadata. Thread-safe.
 */
public final class Router {

  private final int nodeId;
  private final RaftHost raft;
  private final PartitionSet partitions;
  private final MetadataImages images;
  private final MetadataRaftGroup metadataGroup;
  private final NodeChannels channels;
  private final TopicLookup topics = new TopicLookup(this);
  private final Outages outages = new Outages(this);
  private final MetadataProposer proposer;
  private final MetadataClient metadata;
  private final MetadataLease lease = new MetadataLease(this);
  private final ProducerIds producerIds = new ProducerIds(this, lease);
  private final EpochFence epochFence = new EpochFence();
  private final AddressBook addresses;
  private final SettingsInForce settings;
  private final NodeClock clock;
  private final AtomicInteger guesses = new AtomicInteger();
  private volatile boolean caughtUp;

  public Router(
      int nodeId,
      RaftHost raft,
      PartitionSet partitions,
      MetadataRaftGroup metadataGroup,
      PeerChannels channels,
      MetadataProposer proposer,
      AddressBook addresses,
      SettingsInForce settings,
      NodeClock clock) {
    this.clock = clock;
    this.settings = settings;
    this.nodeId = nodeId;
    this.raft = raft;
    this.partitions = partitions;
    this.metadataGroup = metadataGroup;
    this.images = metadataGroup.images();
    this.channels = new NodeChannels(addresses, channels);
    this.proposer = proposer;
    this.addresses = addresses;
    this.metadata = new MetadataClient(this, channels);
  }

  public int nodeId() {
    return nodeId;
  }

  public NodeClock clock() {
    return clock;
  }

  /** The cluster's settings. */
  public SettingsInForce settings() {
    return settings;
  }

  public MetadataImage image() {
    return images.get();
  }

  /**
   * Calls the listener after each new image. It runs on Raft's thread, so it must hand off work.
   */
  public Runnable onImage(Runnable listener) {
    return images.listen(listener);
  }

  /** Whether this node has all metadata that was committed before it started. */
  public boolean isCaughtUp() {
    return caughtUp && image().revision() != 0;
  }

  /** Completes when this node has applied all that the metadata leader has committed so far. */
  public CompletableFuture<Void> catchUp() {
    return metadataGroup.catchUp().thenRun(() -> caughtUp = true);
  }

  /** The route to the partition's leader. */
  public Route leaderOf(PartitionId id) {
    RaftGroupInfo group = group(id);
    String what = image().nameOf(id);
    if (group == null) {
      return new Route.Nowhere(what + " is not known here");
    }
    Replica replica = raft.replica(group.group());
    if (conditions().isDegraded()) {
      long term = Math.max(group.leaderTerm(), replica == null ? 0 : replica.status().term());
      RaftGroupLeader told = conditions().toldLeader(group.group(), term);
      if (told != null && told.getRecoveries() == group.recoveries()) {
        return there(told.getNodeId(), told.getTerm(), what);
      }
    }
    if (replica != null && !partitions.mayHaveLeft(group)) {
      RaftGroupStatus status = replica.status();
      if (status.role() == RaftGroupStatus.Role.LEADER) {
        return status.ready() && partitions.get(id) != null
            ? new Route.Here()
            : new Route.Nowhere("the new leader of " + what + " is not ready yet");
      }
      // Clients can connect to the successor while it is being elected.
      // A leader that steps down still names itself for a moment.
      boolean known = !status.leaderPeer().isEmpty() && !status.leaderPeer().equals(raft.peerId());
      String leader = known ? status.leaderPeer() : replica.successor();
      if (!leader.isEmpty()) {
        return there(NodeIdentity.nodeIdOf(leader), status.term(), what);
      }
      if (status.term() > group.leaderTerm()) {
        return new Route.Nowhere(what + " has no leader at the moment");
      }
    }
    return group.leaderNode() == 0 || group.leaderNode() == nodeId
        ? new Route.Nowhere(what + " has no leader at the moment")
        : there(group.leaderNode(), group.leaderTerm(), what);
  }

  /**
   * Whether a partition seems to have no leader. The metadata still names a leader that has failed.
   * So unless its replica follows one, this node goes by which nodes report to it.
   */
  public boolean isOffline(PartitionId id) {
    Route route = leaderOf(id);
    RaftGroupInfo group = group(id);
    if (group == null || route instanceof Route.Nowhere) {
      return true;
    }
    Replica replica = raft.replica(group.group());
    return (replica == null || replica.status().leaderPeer().isEmpty())
        && (isSilent(route.nodeId(nodeId))
            || 2 * group.nodeIds().stream().filter(this::isSilent).count()
                > group.nodeIds().size());
  }

  private boolean isSilent(int node) {
    return conditions().of(node).getCondition() == Condition.CONDITION_SILENT;
  }

  /**
   * A signal to look for the leader again, while the local replica gains or transfers leadership,
   * or has yet to open the partition. Null otherwise. Its callbacks must only hand work off.
   *
   * @param stepMsMax see {@link Replica#leaderChangeMsLeft}
   * @param openingMsMax the longest wait for the partition to open
   */
  public @Nullable CompletableFuture<?> awaitLeader(
      PartitionId id, long stepMsMax, long openingMsMax) {
    RaftGroupInfo group = group(id);
    Replica replica = group == null ? null : raft.replica(group.group());
    return replica == null
        ? null
        : replica.awaitChange(() ->
            Math.max(replica.leaderChangeMsLeft(stepMsMax), isOpening(id) ? openingMsMax : 0));
  }

  /** Whether this node leads the partition's Raft group, and has yet to open the partition. */
  public boolean isOpening(PartitionId id) {
    RaftGroupInfo group = partitions.get(id) == null ? group(id) : null;
    Replica replica = group == null ? null : raft.replica(group.group());
    return replica != null
        && replica.status().role() == RaftGroupStatus.Role.LEADER
        && !raft.divergence().isStopped(replica.group());
  }

  /** The route for reading the partition: this node if it can, else the leader, else a replica. */
  public Route readerOf(PartitionId id) {
    if (readable(id) != null) {
      return new Route.Here();
    }
    RaftGroupInfo group = group(id);
    if (group == null) {
      return new Route.Nowhere(image().nameOf(id) + " is not known here");
    }
    Replica replica = raft.replica(group.group());
    RaftGroupLeader told =
        replica == null ? null : replica.health().toldLeader(replica.status().term());
    Route leader =
        told == null || told.getRecoveries() != group.recoveries()
            ? leaderOf(id)
            : there(told.getNodeId(), told.getTerm(), image().nameOf(id));
    if (leader instanceof Route.There) {
      return leader;
    }
    return group.nodeIds().stream()
        .filter(other -> other != nodeId)
        .min(Comparator.comparingInt(other -> conditions().of(other).getConditionValue()))
        .map(other -> there(other, group.leaderTerm(), image().nameOf(id)))
        .orElseGet(
            () -> new Route.Nowhere("the replica of " + image().nameOf(id) + " is not open yet"));
  }

  /** The route to the metadata leader. */
  public Route metadataLeader() {
    return metadataGroup.leader(this);
  }

  /** The metadata leader. If none is known: another node, a different one each time. */
  public Route likelyMetadataLeader() {
    Route known = metadataLeader();
    List<Integer> others = addresses.nodes().stream().filter(node -> node != nodeId).toList();
    if (!(known instanceof Route.Nowhere) || others.isEmpty()) {
      return known;
    }
    int next = Math.floorMod(guesses.getAndIncrement(), others.size());
    return there(others.get(next), 0, "the metadata, perhaps");
  }

  /** This node's view of the metadata Raft group. */
  public MetadataRaftGroup metadataGroup() {
    return metadataGroup;
  }

  Route there(int node, long term, String what) {
    ClusterNode at = addresses.of(node);
    return at == null
        ? new Route.Nowhere("node " + node + ", which leads " + what + ", is not known here")
        : new Route.There(new Leader(node, at.host(), at.grpcPort(), term));
  }

  /** The Raft group that carries a partition; null if the partition is not known here. */
  public @Nullable RaftGroupInfo group(PartitionId id) {
    MetadataImage now = image();
    TopicInfo topic = now.isHidden(id.topicId()) ? now.hiddenTopic() : now.topic(id.topicId());
    return topic == null ? null : now.group(topic, id.partition());
  }

  /**
   * The partition, if it is hosted and open here. Null while it is being rebuilt, because it may be
   * far behind what its readers have seen.
   */
  public @Nullable Partition local(PartitionId id) {
    Partition open = partitions.get(id);
    return open == null || open.joining() ? null : open;
  }

  /** The partition that a request of a node names. Throws unless this node leads it. */
  public Partition led(long partitionId) {
    PartitionId id;
    try {
      id = PartitionId.of(partitionId);
    } catch (IllegalArgumentException e) {
      throw FlotillaException.invalid("partition id " + partitionId + " is not valid");
    }
    Partition partition = local(id);
    if (partition == null || !partition.leads()) {
      throw FlotillaException.notLeader("this node does not lead " + image().nameOf(id), null);
    }
    return partition;
  }

  /** Like {@link #local}, for readers: also null while its rows are wrong, unchecked or stale. */
  public @Nullable Partition readable(PartitionId id) {
    Partition open = local(id);
    RaftGroupInfo group = group(id);
    Replica replica = group == null ? null : raft.replica(group.group());
    boolean stale = replica != null && replica.isStale();
    boolean unchecked = group != null && raft.divergence().awaitsLeader(group.group());
    unchecked |= group != null && partitions.mayHaveLeft(group);
    return open == null || open.quarantined() || unchecked || stale ? null : open;
  }

  /** Why a node is degraded, by its last report; empty if it is not, or is silent. */
  public String degradedReason(int node) {
    return conditions().of(node).getReason();
  }

  /** Whether this node is degraded. */
  public boolean isDegraded() {
    return conditions().isDegraded();
  }

  public NodeConditions conditions() {
    return raft.conditions();
  }

  public RowSnapshots snapshots() {
    return partitions.snapshots();
  }

  public EpochFence epochFence() {
    return epochFence;
  }

  public Outages outages() {
    return outages;
  }

  public TopicLookup topics() {
    return topics;
  }

  public NodeChannels channels() {
    return channels;
  }

  /** Runs a metadata command on this node, which must lead the metadata. */
  public CompletableFuture<MetadataOutcome> proposeHere(MetadataCommand command) {
    return proposer.propose(command);
  }

  /** Runs a metadata command on the leader. Retries until the timeout or until this node stops. */
  public CompletableFuture<MetadataOutcome> propose(
      MetadataCommand command, Duration timeout, @Nullable Payer payer) {
    return propose(command, timeout, payer, () -> true);
  }

  /** Like the other {@code propose}, for a call. Retries only while the command is wanted. */
  public CompletableFuture<MetadataOutcome> propose(
      MetadataCommand command, Duration timeout, @Nullable Payer payer, BooleanSupplier wanted) {
    return metadata.propose(command, timeout, payer, wanted);
  }

  /** Opens producers, and checks their ids. */
  public ProducerIds producerIds() {
    return producerIds;
  }

  /** Bounds how old this node's metadata is. */
  public MetadataLease lease() {
    return lease;
  }

  /** The way to the leader of a coordinator. */
  public Route coordinator(int number) {
    TopicInfo topic = image().hiddenTopic();
    return topic == null
        ? new Route.Nowhere("coordinator " + number + " has not been created yet")
        : leaderOf(topic.partition(number));
  }
}
