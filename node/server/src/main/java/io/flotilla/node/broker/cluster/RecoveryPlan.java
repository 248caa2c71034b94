package io.flotilla.node.broker.cluster;

import io.flotilla.node.core.metadata.MetadataImage;
import io.flotilla.node.core.metadata.RaftGroupInfo;
import io.flotilla.node.model.CopyState;
import io.flotilla.node.model.NodeIdentity;
import io.flotilla.node.raft.group.RaftGroupIds;
import io.flotilla.proto.internal.v1.DescribeRaftGroupsResponse;
import io.flotilla.proto.internal.v1.RaftGroupCopy;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Lists the Raft groups that lost the majority of their replicas, and the most up-to-date surviving
 * replica of each. A replica counts as lost when its node does not respond, or responds with a
 * different peer id because its disk was replaced. A replica that has diverged counts as lost too,
 * unless no other is left. Immutable.
 *
 * @param doubtful the losses in which a replica still knows a leader. Either the election timeout
 *     has not passed yet, or the missing nodes are running.
 */
record RecoveryPlan(List<Loss> losses, List<Loss> doubtful) {

  private static final Comparator<Copy> BY_LOG =
      Comparator.comparing(Copy::votes)
          .thenComparingLong(copy -> copy.state().getLastTerm())
          .thenComparingLong(copy -> copy.state().getLastIndex());

  /** A replica that has deleted retained events to make room for its rebuild is the last choice. */
  private static final Comparator<Copy> BY_CONTENT =
      Comparator.comparing(Copy::votes)
          .thenComparing(copy -> !copy.state().getIncomplete())
          .thenComparing(BY_LOG);

  /**
   * A Raft group that lost its majority.
   *
   * @param best the most complete remaining copy; null if there is none
   * @param recoveries the group's number of recoveries, including this one
   * @param lostNodes the nodes of its lost replicas
   */
  record Loss(long group, @Nullable Copy best, int recoveries, SortedSet<Integer> lostNodes) {}

  /** A replica's copy, and its peer name in the Raft group. */
  record Copy(String peer, RaftGroupCopy state) {

    private boolean votes() {
      return !state.getStopped();
    }

    int node() {
      return NodeIdentity.nodeIdOf(peer);
    }

    /**
     * Whether the replica is a member, and has data or is a founder. A founder has no data before
     * the first election. A node with a new disk only waits to be added.
     */
    private boolean isMember(List<String> founders) {
      return (state.getLastIndex() >= 0 || founders.contains(peer)) && log().isMember(peer);
    }

    /**
     * A leader that has stepped down does not count. Its followers may name it for a long time,
     * because each pre-vote that they grant restarts their election timeout.
     */
    private boolean isLed(List<Copy> all) {
      String leader = state.getLeader();
      return !leader.isEmpty()
          && all.stream().noneMatch(c -> c.peer.equals(leader) && c.state.getLeader().isEmpty());
    }

    private CopyState log() {
      return new CopyState(
          state.getLeader(),
          state.getMembersList(),
          state.getPreviousMembersList(),
          state.getLastTerm(),
          state.getLastIndex());
    }
  }

  /**
   * @param reported the reports of the nodes that responded
   */
  static RecoveryPlan of(MetadataImage image, Collection<DescribeRaftGroupsResponse> reported) {
    RecoveryPlan plan = new RecoveryPlan(new ArrayList<>(), new ArrayList<>());
    plan.add(RaftGroupIds.METADATA, 0, List.of(), List.of(), reported);
    for (RaftGroupInfo group : image.groups().values()) {
      plan.add(group.group(), group.recoveries(), group.peers(), group.founders(), reported);
    }
    return plan;
  }

  private void add(
      long group,
      int recoveries,
      List<String> placed,
      List<String> founders,
      Collection<DescribeRaftGroupsResponse> reported) {
    List<Copy> copies = new ArrayList<>();
    for (DescribeRaftGroupsResponse node : reported) {
      node.getCopiesList().stream()
          .filter(copy -> copy.getRaftGroup() == group)
          .forEach(copy -> copies.add(new Copy(node.getPeer(), copy)));
    }
    int newest = copies.stream().mapToInt(c -> c.state().getRecoveries()).max().orElse(0);
    // A stopped replica may be from a separate recovery.
    int current =
        copies.stream()
            .filter(Copy::votes)
            .mapToInt(c -> c.state().getRecoveries())
            .max()
            .orElse(newest);
    copies.removeIf(copy -> copy.state().getRecoveries() != current);
    copies.removeIf(copy -> !copy.isMember(founders)); // Non-members may report a stale leader.
    boolean led = copies.stream().anyMatch(copy -> copy.votes() && copy.isLed(copies));
    Copy best = copies.stream().max(BY_CONTENT).orElse(null);
    copies.removeIf(copy -> !copy.votes() && !copy.equals(best));
    if (!canElect(copies)) {
      Stream<String> members =
          best == null
              ? placed.stream()
              : Stream.concat(best.log().members().stream(), best.log().previous().stream());
      SortedSet<Integer> lost =
          members
              .filter(member -> copies.stream().noneMatch(copy -> copy.peer().equals(member)))
              .map(NodeIdentity::nodeIdOf)
              .collect(Collectors.toCollection(TreeSet::new));
      (led ? doubtful : losses).add(new Loss(group, best, Math.max(newest, recoveries) + 1, lost));
    }
  }

  /** A member that is leaving is no candidate, and it rejects candidates with a shorter log. */
  private static boolean canElect(List<Copy> copies) {
    Copy candidate =
        copies.stream()
            .filter(copy -> copy.log().members().contains(copy.peer()))
            .max(BY_LOG)
            .orElse(null);
    if (candidate == null) {
      return false;
    }
    List<String> voters =
        copies.stream()
            .filter(copy -> BY_LOG.compare(copy, candidate) <= 0)
            .map(Copy::peer)
            .toList();
    return candidate.log().isMajority(voters::contains);
  }

  /** The Raft groups that can be recovered. */
  List<Loss> recoverable() {
    return losses.stream().filter(loss -> loss.best() != null).toList();
  }

  /** The loss of the metadata's Raft group; null if it still has a majority. */
  @Nullable Loss metadata() {
    return recoverable().stream()
        .filter(loss -> loss.group() == RaftGroupIds.METADATA)
        .findFirst()
        .orElse(null);
  }

  /** Whether none of the responding nodes is a member of the metadata's Raft group. */
  boolean lacksVoter() {
    return losses.stream()
        .anyMatch(loss -> loss.group() == RaftGroupIds.METADATA && loss.best() == null);
  }

  /**
   * Topics that other nodes know, but that are missing from the metadata copy chosen for recovery.
   * An observer can be ahead of all surviving voters.
   */
  SortedSet<String> forgottenTopics(Collection<DescribeRaftGroupsResponse> reported) {
    Loss metadata = metadata();
    Copy best = metadata == null ? null : metadata.best();
    long firstUnknown =
        reported.stream()
            .filter(node -> best != null && node.getPeer().equals(best.peer()))
            .mapToLong(DescribeRaftGroupsResponse::getNextTopicId)
            .findFirst()
            .orElse(Long.MAX_VALUE);
    return reported.stream()
        .flatMap(node -> node.getNewestTopicsMap().entrySet().stream())
        .filter(topic -> topic.getKey() >= firstUnknown)
        .map(Map.Entry::getValue)
        .collect(Collectors.toCollection(TreeSet::new));
  }

  /** The nodes whose replicas are abandoned. */
  SortedSet<Integer> lostNodes() {
    SortedSet<Integer> lost = new TreeSet<>();
    recoverable().forEach(loss -> lost.addAll(loss.lostNodes()));
    return lost;
  }
}
