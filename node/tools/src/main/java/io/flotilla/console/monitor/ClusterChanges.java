package io.flotilla.console.monitor;

import io.flotilla.client.GroupDescription;
import io.flotilla.client.NodeDescription;
import io.flotilla.client.TopicPartition;
import io.flotilla.sampler.ClusterSample;
import io.flotilla.sampler.TopicSample;
import io.flotilla.text.DisplayFormat;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** The last changes in the cluster: the differences between samples. Thread-safe. */
final class ClusterChanges {

  private static final int KEPT_MAX = 40;
  private static final int LEADERS_NAMED_MAX = 3;

  private final Deque<ClusterChange> kept = new ArrayDeque<>();

  /** The latest changes, newest first. */
  synchronized List<ClusterChange> last() {
    return List.copyOf(kept);
  }

  synchronized void compare(ClusterSample before, ClusterSample now) {
    List<ClusterChange> found = new ArrayList<>();
    nodes(before, now, found);
    int leader = now.cluster().metadataLeader();
    if (leader != 0 && leader != before.cluster().metadataLeader()) {
      add(found, now, "Node " + leader + " leads the metadata", "nodes");
    }
    topics(before, now, found);
    leaders(before, now, found);
    groups(before, now, found);
    found.forEach(kept::addFirst);
    while (kept.size() > KEPT_MAX) {
      kept.removeLast();
    }
  }

  private static void add(
      List<ClusterChange> found, ClusterSample now, String text, String link, String... topics) {
    found.add(new ClusterChange(now.atMs(), text, link, List.of(topics), List.of()));
  }

  private static ClusterChange ofGroup(ClusterSample now, String group, String what) {
    return new ClusterChange(
        now.atMs(),
        "Group " + group + what,
        "groups/" + URLEncoder.encode(group, StandardCharsets.UTF_8).replace("+", "%20"),
        List.of(),
        List.of(group));
  }

  private static void nodes(ClusterSample before, ClusterSample now, List<ClusterChange> found) {
    Map<Integer, NodeDescription> earlier = new HashMap<>();
    before.cluster().nodes().forEach(node -> earlier.put(node.nodeId(), node));
    for (NodeDescription node : now.cluster().nodes()) {
      NodeDescription was = earlier.get(node.nodeId());
      String name = "Node " + node.nodeId();
      if (was == null) {
        add(found, now, name + " joined", "nodes");
      } else if (ClusterSample.up(was) != ClusterSample.up(node)) {
        add(
            found,
            now,
            name + (ClusterSample.up(node) ? " answers again" : " does not answer"),
            "nodes");
      } else if (ClusterSample.up(node) && was.diskState() != node.diskState()) {
        add(found, now, name + "'s disk: " + disk(node.diskState()), "nodes");
      }
    }
  }

  private static String disk(NodeDescription.DiskState state) {
    return switch (state) {
      case NORMAL -> "enough free space again";
      case WARN -> "little free space";
      case FULL -> "full, publishing is refused";
      case UNKNOWN -> "not known";
    };
  }

  private static void topics(ClusterSample before, ClusterSample now, List<ClusterChange> found) {
    for (String name : now.topics().keySet()) {
      if (!before.topics().containsKey(name)) {
        add(found, now, "Topic " + name + " created", "topics/" + name, name);
      }
    }
    for (String name : before.topics().keySet()) {
      if (!now.topics().containsKey(name)) {
        add(found, now, "Topic " + name + " deleted", "topics", name);
      }
    }
  }

  private static void leaders(ClusterSample before, ClusterSample now, List<ClusterChange> found) {
    Map<Integer, List<TopicPartition>> moved = new TreeMap<>();
    for (TopicSample topic : now.topics().values()) {
      TopicSample was = before.topics().get(topic.name());
      int both = was == null ? 0 : Math.min(was.partitions().size(), topic.partitions().size());
      for (int i = 0; was != null && i < both; i++) {
        int from = was.partitions().get(i).leaderNode();
        int to = topic.partitions().get(i).leaderNode();
        if (to != 0 && from != to) {
          moved
              .computeIfAbsent(to, node -> new ArrayList<>())
              .add(new TopicPartition(topic.name(), i));
        }
      }
    }
    moved.forEach(
        (node, partitions) -> {
          List<TopicPartition> named =
              partitions.size() <= LEADERS_NAMED_MAX ? partitions : List.of();
          String which =
              named.isEmpty()
                  ? partitions.size() + " more partitions"
                  : named.stream().map(Object::toString).collect(Collectors.joining(", "));
          String[] topics = named.stream().map(TopicPartition::topic).toArray(String[]::new);
          add(found, now, "Node " + node + " leads " + which + " now", "nodes", topics);
        });
  }

  private static void groups(ClusterSample before, ClusterSample now, List<ClusterChange> found) {
    if (before.groups().isEmpty()) {
      return; // The groups may not have been listed yet.
    }
    Map<String, GroupDescription> earlier = new HashMap<>();
    before.groups().forEach(group -> earlier.put(group.name(), group));
    for (GroupDescription group : now.groups()) {
      GroupDescription was = earlier.get(group.name());
      if (was == null) {
        found.add(ofGroup(now, group.name(), " is new"));
      } else if (was.memberCount() != group.memberCount()) {
        String members = DisplayFormat.count(group.memberCount(), "member");
        found.add(ofGroup(now, group.name(), ": " + was.memberCount() + " → " + members));
      }
    }
  }
}
