package io.flotilla.node.controller;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import io.flotilla.node.config.PartitionConfig;
import io.flotilla.node.core.metadata.MetadataImage;
import io.flotilla.node.core.metadata.NodeInfo;
import io.flotilla.node.core.metadata.RaftGroupInfo;
import io.flotilla.node.core.metadata.TopicInfo;
import io.flotilla.node.model.Coordinators;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.proto.state.v1.CreateTopic;
import io.flotilla.proto.state.v1.CreateTopics;
import io.flotilla.proto.state.v1.RaftGroupChoice;
import io.flotilla.proto.state.v1.ReplicaSet;
import io.flotilla.proto.types.v1.ErrorReason;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides which Raft groups hold the partitions of new topics, and where the replicas of new groups
 * are placed.
 *
 * <ul>
 *   <li>While nodes have few groups, a topic gets new groups, or reuses empty ones. After that it
 *       joins the groups with the fewest partitions. Each group in use makes its own Raft entries,
 *       so few groups are faster than many. Groups that are busy or large do not count, and are
 *       joined last while there are enough others. A topic that requests its own groups always gets
 *       new ones.
 *   <li>Replicas go to the nodes that hold the fewest, and never two to one rack while another rack
 *       is free. The preferred leader is the node that is preferred for the fewest. Both are
 *       counted in partitions, not in groups.
 *   <li>Unresponsive nodes get replicas only if there are too few other nodes. They never get the
 *       majority of a group's replicas, and are never the preferred leader.
 * </ul>
 *
 * <p>Decides from the metadata and from its own earlier placements. Not thread-safe.
 */
final class Placement {

  /** A Raft group that exists, or that is to be created. */
  private static final class Carrier {
    final RaftGroupChoice choice;
    final List<NodeLoad> nodes; // the preferred leader first
    boolean heavy; // busy or large
    int partitions;
    int before; // count before this topic

    Carrier(RaftGroupChoice choice, List<NodeLoad> nodes, int partitions) {
      this.choice = choice;
      this.nodes = nodes;
      this.partitions = partitions;
      this.before = partitions;
    }

    void carry(int more) {
      partitions += more;
      weigh(nodes, more);
    }

    NodeLoad leader() {
      return nodes.get(0);
    }
  }

  /** A group is large from this size on. Replicas move by group, so it should not grow further. */
  static final long LARGE_BYTES = 16L << 30;

  /** A group is busy from this many bytes a second on. Its entries are then large anyway. */
  static final long BUSY_BYTES = 4 << 20;

  /** The hidden topic has this many Raft groups, so that several nodes can lead coordinators. */
  private static final int HIDDEN_GROUPS = 3;

  private static final Shares PARTITION = new Shares(1, 0, 0);

  private final PartitionConfig limits;
  private final Map<Integer, NodeLoad> loads;
  private final Set<Integer> silent;
  private final Map<Long, Carrier> carriers = new TreeMap<>(); // existing groups
  private final List<Carrier> shared = new ArrayList<>();
  private final List<ReplicaSet> opened = new ArrayList<>();

  /**
   * Counts the candidates' current load.
   *
   * @param alive responsive nodes
   * @param silent unresponsive nodes
   */
  Placement(
      MetadataImage image, List<NodeInfo> alive, List<NodeInfo> silent, PartitionConfig limits) {
    this.limits = limits;
    List<NodeInfo> all = Stream.concat(alive.stream(), silent.stream()).toList();
    this.loads = NodeLoad.of(image, all, group -> shares(image, group));
    this.silent = silent.stream().map(NodeInfo::nodeId).collect(Collectors.toSet());
    image.groups().values().forEach(this::carry);
  }

  private static Shares shares(MetadataImage image, RaftGroupInfo group) {
    return Shares.NONE.plus(PARTITION, NodeLoad.partitions(image, group));
  }

  /** A group that may reject events gets no new partitions: a disk is full, or was replaced. */
  private void carry(RaftGroupInfo group) {
    List<NodeLoad> nodes =
        group.wantedNodes().stream().map(loads::get).filter(Objects::nonNull).toList();
    if (nodes.size() == group.wanted().size() && !group.lostLeader()) {
      RaftGroupChoice choice = RaftGroupChoice.newBuilder().setRaftGroup(group.group()).build();
      Carrier carrier = new Carrier(choice, nodes, group.partitions().size());
      carriers.put(group.group(), carrier);
      if (!group.exclusive()) {
        shared.add(carrier);
      }
    }
  }

  private boolean responds(NodeLoad load) {
    return !silent.contains(load.id());
  }

  private static void weigh(List<NodeLoad> nodes, int partitions) {
    nodes.forEach(node -> node.replicas += partitions);
    nodes.forEach(node -> node.shares = node.shares.plus(PARTITION, partitions));
    nodes.get(0).leaders += partitions;
  }

  /** Marks the groups that are busy or large. Call it before a topic is placed. */
  Placement with(Map<Long, RaftGroupTraffic.Use> uses) {
    carriers.forEach(
        (group, carrier) -> {
          RaftGroupTraffic.Use use = uses.getOrDefault(group, RaftGroupTraffic.Use.NONE);
          carrier.heavy =
              carrier.partitions > 0
                  && (use.stored() >= LARGE_BYTES || use.written() >= BUSY_BYTES);
        });
    return this;
  }

  /** The new groups of the placed topics. */
  List<ReplicaSet> opened() {
    return opened;
  }

  /**
   * Chooses the groups of a topic, whose partitions and replication factor are set. A failure
   * changes nothing.
   */
  CreateTopic place(CreateTopic topic) {
    int openedBefore = opened.size();
    List<Carrier> chosen = new ArrayList<>();
    try {
      choose(topic, groupsFor(topic.getPartitions()), chosen);
      for (int i = chosen.size(); i < topic.getPartitions(); i++) {
        chosen.get(i % chosen.size()).carry(1);
      }
      mayHold();
    } catch (FlotillaException rejection) {
      chosen.forEach(carrier -> carrier.carry(carrier.before - carrier.partitions));
      chosen.stream()
          .filter(one -> one.choice.getRaftGroup() == 0 && one.choice.getOpened() >= openedBefore)
          .forEach(this::takeBack);
      opened.subList(openedBefore, opened.size()).clear();
      throw rejection;
    }
    return topic.toBuilder().clearRaftGroups().addAllRaftGroups(choices(chosen)).build();
  }

  private static List<RaftGroupChoice> choices(List<Carrier> chosen) {
    return chosen.stream().map(carrier -> carrier.choice).toList();
  }

  /** Adds groups with one partition each, until the topic has enough or none is available. */
  private void choose(CreateTopic topic, int wanted, List<Carrier> chosen) {
    Carrier next = chosen.size() < wanted ? next(topic, chosen) : null;
    while (next != null) {
      next.before = next.partitions;
      next.carry(1);
      chosen.add(next);
      next = chosen.size() < wanted ? next(topic, chosen) : null;
    }
  }

  /**
   * Chooses the groups for added partitions, round-robin: other groups until each node leads one,
   * then those with the fewest of the topic. After a failure this object is unusable.
   *
   * @param partitions the new total
   * @param own whether the topic has dedicated groups
   */
  List<RaftGroupChoice> grow(TopicInfo topic, int partitions, boolean own) {
    List<Carrier> chosen =
        new ArrayList<>(
            topic.groups().stream()
                .distinct()
                .map(carriers::get)
                .filter(Objects::nonNull)
                .toList());
    int had = chosen.size();
    int added = partitions - topic.partitionCount();
    CreateTopic like =
        CreateTopic.newBuilder()
            .setReplicationFactor(topic.replicationFactor())
            .setOwnRaftGroups(own)
            .build();
    choose(like, Math.min(groupsFor(partitions), had + added), chosen);
    int others = chosen.size() - had;
    chosen.sort(
        Comparator.comparingInt(
            one -> Collections.frequency(topic.groups(), one.choice.getRaftGroup())));
    for (int i = others; i < added; i++) {
      chosen.get(i % chosen.size()).carry(1);
    }
    mayHold();
    return choices(chosen);
  }

  private void mayHold() {
    int most = loads.values().stream().mapToInt(load -> load.replicas).max().orElse(0);
    mayHold("partition replicas", most, limits.maxPerNode());
  }

  /**
   * The number of groups for a topic: the same number per responsive node, but at most one per
   * partition.
   */
  private int groupsFor(int partitions) {
    long leaders = loads.values().stream().filter(load -> responds(load)).count();
    return (int) Math.min(partitions, leaders * limits.groupsPerTopic());
  }

  /** One more group for a topic; null if no more is available. */
  private @Nullable Carrier next(CreateTopic topic, List<Carrier> chosen) {
    int replicas = topic.getReplicationFactor();
    if (topic.getOwnRaftGroups()) {
      return open(replicas, true);
    }
    List<Carrier> fit = shared.stream().filter(one -> fits(one, replicas)).toList();
    Set<NodeLoad> leading = chosen.stream().map(Carrier::leader).collect(Collectors.toSet());
    // Where heavy groups cannot be replaced, the last light ones must not get all new topics.
    boolean enoughLight = hasEnoughLight(replicas, fit);
    Optional<Carrier> lightest =
        fit.stream()
            .filter(one -> !chosen.contains(one))
            .min(
                Comparator.<Carrier, Boolean>comparing(one -> one.partitions > 0)
                    .thenComparing(one -> leading.contains(one.leader()))
                    .thenComparing(one -> enoughLight && one.heavy)
                    .thenComparingInt(one -> one.partitions)
                    .thenComparingInt(one -> one.leader().leaders));
    if (lightest.isPresent() && lightest.get().partitions == 0) {
      return lightest.get();
    }
    // Each node should lead a group with this replica count, however many others exist.
    boolean few = fit.size() < groupsFor(Integer.MAX_VALUE);
    boolean mayOpen =
        (few || (!enoughLight && hasSlots(replicas)))
            && nodes(replicas).stream().allMatch(node -> node.groups < limits.groupsMax());
    return mayOpen || (lightest.isEmpty() && chosen.isEmpty())
        ? open(replicas, false)
        : lightest.orElse(null);
  }

  /**
   * Whether responsive nodes are within the average group limit. So a node that was down gets new
   * groups even if others are full.
   */
  private boolean hasSlots(int replicas) {
    List<NodeLoad> alive = loads.values().stream().filter(load -> responds(load)).toList();
    int held = alive.stream().mapToInt(load -> load.groups).sum();

    long most = Math.max(limits.groupsPerNode(), PartitionConfig.GROUPS_PER_BUSY_NODE);
    return held + replicas <= alive.size() * most;
  }

  private boolean hasEnoughLight(int replicas, List<Carrier> fit) {
    long alive = loads.values().stream().filter(load -> responds(load)).count();
    long light = fit.stream().filter(one -> !one.heavy).count();
    return (light + 1) * replicas > alive * limits.groupsPerNode();
  }

  private boolean fits(Carrier carrier, int replicas) {
    long silent = carrier.nodes.stream().filter(node -> !responds(node)).count();
    return carrier.nodes.size() == replicas && silent <= missing(replicas) && 2 * silent < replicas;
  }

  private Carrier open(int replicas, boolean own) {
    List<NodeLoad> nodes = nodes(replicas);
    int most = nodes.stream().mapToInt(node -> node.groups).max().orElse(0);
    mayHold("Raft groups", most + 1, limits.groupsMax());
    RaftGroupChoice choice = RaftGroupChoice.newBuilder().setOpened(opened.size()).build();
    Carrier carrier = new Carrier(choice, nodes, 0);
    opened.add(replicaSet(nodes));
    nodes.forEach(node -> node.groups++);
    if (!own) {
      shared.add(carrier);
    }
    return carrier;
  }

  private void takeBack(Carrier carrier) {
    shared.remove(carrier);
    carrier.nodes.forEach(node -> node.groups--);
  }

  private static void mayHold(String what, int held, int max) {
    if (held > max) {
      throw new FlotillaException(
          ErrorReason.ERROR_REASON_PARTITION_LIMIT,
          "a node would hold " + held + " " + what + "; the limit is " + max,
          Map.of("what", what, "held", Integer.toString(held), "max", Integer.toString(max)),
          null,
          null);
    }
  }

  /**
   * Shared groups that are empty once the given topics are deleted, as long as nodes exceed their
   * average group limit.
   */
  static List<Long> surplus(MetadataImage image, Set<Integer> goneTopics, int groupsPerNode) {
    List<RaftGroupInfo> groups =
        image.groups().values().stream().filter(group -> !group.exclusive()).toList();
    Multiset<Integer> held = HashMultiset.create(); // replicas, by replication factor
    groups.forEach(group -> held.add(group.peers().size(), group.peers().size()));
    List<Long> surplus = new ArrayList<>();
    for (RaftGroupInfo group : groups) {
      boolean empty = group.partitions().stream().allMatch(id -> goneTopics.contains(id.topicId()));
      int replicas = group.peers().size();
      if (empty && held.count(replicas) > (long) image.nodes().size() * groupsPerNode) {
        surplus.add(group.group());
        held.remove(replicas, replicas);
      }
    }
    return surplus;
  }

  /**
   * Places the hidden topic. The limits of partitions and Raft groups do not apply, so that the
   * topics of a full cluster can be read.
   */
  CreateTopics hiddenTopic(int replicas) {
    CreateTopics.Builder command = CreateTopics.newBuilder();
    CreateTopic.Builder topic = command.addTopicsBuilder().setName(Coordinators.TOPIC);
    topic.setPartitions(Coordinators.COUNT).setReplicationFactor(replicas).setOwnRaftGroups(true);
    for (int i = 0; i < HIDDEN_GROUPS; i++) {
      List<NodeLoad> nodes = nodes(replicas);
      weigh(nodes, 1);
      command.addRaftGroups(replicaSet(nodes));
      topic.addRaftGroupsBuilder().setOpened(i);
    }
    return command.build();
  }

  private static ReplicaSet replicaSet(List<NodeLoad> nodes) {
    return ReplicaSet.newBuilder()
        .addAllPeers(nodes.stream().map(load -> load.node.peerId()).toList())
        .build();
  }

  /** How many replicas must be placed on unresponsive nodes. */
  private long missing(int replicas) {
    return replicas - Math.min(replicas, loads.values().stream().filter(l -> responds(l)).count());
  }

  /** Where the replicas of one more group go, the preferred leader first. */
  private List<NodeLoad> nodes(int replicas) {
    long missing = missing(replicas);
    List<NodeLoad> silent = loads.values().stream().filter(load -> !responds(load)).toList();
    if (missing > 0 && 2 * missing >= replicas) {
      throw new FlotillaException(
          ErrorReason.ERROR_REASON_NODE_UNREACHABLE,
          "most of "
              + replicas
              + " replicas would be on nodes that do not answer: "
              + silent.stream().map(load -> load.id()).toList());
    }
    List<NodeLoad> byLoad =
        loads.values().stream().filter(load -> responds(load)).sorted(NodeLoad.LIGHTEST).toList();
    List<NodeLoad> chosen = new ArrayList<>();
    Set<String> racks = new HashSet<>();
    for (NodeLoad load : byLoad) {
      boolean free = load.node.rack().isEmpty() || !racks.contains(load.node.rack());
      if (chosen.size() < replicas && free) {
        racks.add(load.node.rack());
        chosen.add(load);
      }
    }
    for (NodeLoad load : byLoad) {
      if (chosen.size() < replicas && !chosen.contains(load)) {
        chosen.add(load);
      }
    }
    chosen.sort(
        Comparator.<NodeLoad>comparingInt(l -> l.leaders).thenComparingInt(l -> l.node.nodeId()));
    silent.stream().limit(missing).forEach(chosen::add);
    return chosen;
  }
}
