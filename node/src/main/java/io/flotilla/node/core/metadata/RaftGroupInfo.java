package io.flotilla.node.core.metadata;

import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.model.PartitionId;
import java.util.List;

/**
 * A Raft group that carries partitions, none, one or many. Immutable.
 *
 * @param peers its members as nodeId.incarnation; the first is the preferred leader
 * @param founders its members when it was made: only they may begin its log, all others join and
 *     are given it. None once it has moved, for a founder may have left it, and come back
 * @param leaderNode who last reported to lead it; 0 = nobody yet. A hint, never a proof
 * @param leaderTerm the Raft term of that report
 * @param leaderWanted the preferred leader was asked for, and has not reported to lead since
 * @param recoveries how often it went on from a single copy, that of its only founder then
 * @param exclusive it carries partitions of one topic only, and goes with it
 * @param target the members that it is to have; empty: those that it has
 * @param membersIndex Raft's index of the change of members that was reported last; 0: none was
 */
public record RaftGroupInfo(
    long group,
    List<String> peers,
    List<String> founders,
    List<PartitionId> partitions,
    int leaderNode,
    long leaderTerm,
    boolean leaderWanted,
    int recoveries,
    boolean exclusive,
    List<String> target,
    long membersIndex) {

  public RaftGroupInfo {
    target = List.copyOf(target);
    peers = List.copyOf(peers);
    founders = List.copyOf(founders);
    partitions = List.copyOf(partitions);
  }

  /** A group with the members that it was made with. */
  public RaftGroupInfo(
      long group,
      List<String> peers,
      List<PartitionId> partitions,
      int leaderNode,
      long leaderTerm) {
    this(group, peers, peers, partitions, leaderNode, leaderTerm, false, 0, false, List.of(), 0);
  }

  /** The same group, which carries other partitions. */
  RaftGroupInfo carrying(List<PartitionId> others) {
    return new RaftGroupInfo(
        group,
        peers,
        founders,
        others,
        leaderNode,
        leaderTerm,
        leaderWanted,
        recoveries,
        exclusive,
        target,
        membersIndex);
  }

  /** Its replicas are on their way to other nodes. */
  public boolean moves() {
    return !target.isEmpty();
  }

  /** The members that it is to have. */
  public List<String> wanted() {
    return moves() ? target : peers;
  }

  /** The nodes of these, the first is to be the preferred leader. */
  public List<Integer> wantedNodes() {
    return wanted().stream().map(RaftGroupInfo::nodeId).toList();
  }

  /** A peer has a replica, or is to get one. */
  public boolean isPlacedOn(String peer) {
    return peers.contains(peer) || target.contains(peer);
  }

  /**
   * The index that the log of a peer must have reached for it to vote; -1: none. One that is no
   * member yet may have been one before, and has deleted its log since. With the last change of
   * members it has again all that it confirmed then.
   */
  public long votesFrom(String peer) {
    return peers.contains(peer) ? -1 : membersIndex;
  }

  /** It carries partitions of several topics. */
  public boolean shared() {
    return !partitions.isEmpty()
        && partitions.get(0).topicId() != partitions.get(partitions.size() - 1).topicId();
  }

  /** The node that is to lead when it can. */
  public int preferredNode() {
    return nodeId(peers.get(0));
  }

  /** The members' node ids, in the order of the peers. */
  public List<Integer> nodeIds() {
    return peers.stream().map(RaftGroupInfo::nodeId).toList();
  }

  /**
   * The member on a node.
   *
   * @throws FlotillaException when the node has none
   */
  public String peerOn(int nodeId) {
    return peers.stream()
        .filter(peer -> nodeId(peer) == nodeId)
        .findFirst()
        .orElseThrow(
            () ->
                FlotillaException.invalid(
                    "node_id is " + nodeId + "; replicas are on the nodes " + nodeIds()));
  }

  /**
   * The node id of a peer name.
   *
   * @throws IllegalArgumentException when it is not nodeId.incarnation
   */
  static int nodeId(String peer) {
    int dot = peer.indexOf('.');
    if (dot < 1 || dot == peer.length() - 1) {
      throw new IllegalArgumentException("peer \"" + peer + "\" is not nodeId.incarnation");
    }
    int nodeId = Integer.parseInt(peer.substring(0, dot));
    if (nodeId < 1) {
      throw new IllegalArgumentException("peer \"" + peer + "\" has a node id below 1");
    }
    return nodeId;
  }
}
