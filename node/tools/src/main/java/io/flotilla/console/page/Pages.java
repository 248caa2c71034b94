package io.flotilla.console.page;

import io.flotilla.client.ReplicaDescription;
import io.flotilla.console.monitor.ClusterChange;
import io.flotilla.console.monitor.ClusterView;
import io.flotilla.console.web.Params;
import io.flotilla.console.web.Rejection;
import io.flotilla.doctor.Finding;
import io.flotilla.sampler.ClusterSample;
import io.flotilla.sampler.GroupSample;
import io.flotilla.sampler.PartitionSample;
import io.flotilla.sampler.Point;
import io.flotilla.sampler.TopicSample;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * The data of each page, as records that become JSON. Each is built from one sample and paginated,
 * so its size does not grow with the cluster. Used for one request.
 */
public final class Pages {

  private static final int SHORT = 5;
  private static final int CHANGES = 10;

  private final ClusterView view;

  public Pages(ClusterView view) {
    this.view = view;
  }

  /** The data of the front page. */
  record Overview(
      Headline health,
      DoctorPage.Sum doctor,
      BackupPanel backup,
      long atMs,
      String cluster,
      int topics,
      int partitions,
      int groups,
      List<NodeRow> nodes,
      List<TopicRow> busiest,
      List<GroupRow> worst,
      List<Point> history,
      List<ClusterChange> changes) {}

  /** A page of topics. */
  record Topics(Paging<TopicRow> list, int all) {}

  /** A page of groups. */
  record Groups(Paging<GroupRow> list, int all) {}

  /** The nodes, and their recent changes. */
  record Nodes(
      List<NodeRow> nodes,
      int metadataLeader,
      long metadataTerm,
      long revision,
      int featureLevel,
      int supportedFeatureLevel,
      List<ReplicaSum> replicas,
      List<String> runningMoves,
      List<String> stuckMoves,
      List<ClusterChange> changes) {}

  /** One replica of a partition. */
  record ReplicaRow(int node, String role, long term, long end, long lag, long applied) {}

  /** One partition of a topic. */
  record PartitionRow(
      int partition,
      int leader,
      long term,
      long start,
      long end,
      long bytes,
      double perSecond,
      List<ReplicaRow> replicas) {}

  /** A topic, with a page of its partitions. */
  record Topic(
      TopicRow topic,
      String id,
      long createdMs,
      Paging<PartitionRow> partitions,
      Map<String, Object> settings,
      Map<String, Object> own,
      boolean readable,
      Paging<GroupRow> groups,
      int groupsNotSampled) {}

  /** Returns the data of the page with this name; throws if there is no such page. */
  public Object page(String name, Params params) throws InterruptedException {
    ClusterSample sample = view.sample();
    return switch (name) {
      case "overview" -> overview(sample);
      case "topics" -> topics(sample, params);
      case "topic" -> topic(params);
      case "groups" -> groups(params);
      case "group" -> group(params.required("name"), params);
      case "nodes" -> nodes(sample);
      case "doctor" -> DoctorPage.of(view);
      default -> throw Rejection.notFound("there is no page " + name);
    };
  }

  private GroupPage group(String name, Params params) {
    return GroupPage.of(view.group(name), view.mayReadGroup(name), params);
  }

  private Overview overview(ClusterSample sample) {
    List<TopicRow> busiest =
        sample.topics().values().stream()
            .map(TopicRow::of)
            .sorted(
                Comparator.comparingDouble(TopicRow::perSecond)
                    .thenComparingLong(TopicRow::events)
                    .reversed())
            .limit(SHORT)
            .toList();
    List<GroupRow> groups = GroupRow.all(view);
    List<Finding> findings = DoctorPage.findings(view);
    return new Overview(
        Headline.of(sample, findings),
        DoctorPage.sum(findings),
        BackupPanel.of(view.backup(), findings),
        sample.atMs(),
        sample.cluster().clusterId(),
        sample.cluster().topicCount(),
        sample.cluster().partitionCount(),
        groups.size(),
        NodeRow.all(sample),
        busiest,
        groups.stream().sorted(GroupRow.WORST).limit(SHORT).toList(),
        view.history(),
        view.changes(CHANGES));
  }

  private static Topics topics(ClusterSample sample, Params params) {
    String search = params.text("search", "").toLowerCase(Locale.ROOT);
    List<TopicRow> rows =
        new ArrayList<>(
            sample.topics().values().stream()
                .filter(topic -> topic.name().toLowerCase(Locale.ROOT).contains(search))
                .map(TopicRow::of)
                .toList());
    switch (params.text("sort", "name")) {
      case "name" -> rows.sort(Comparator.comparing(TopicRow::name));
      case "rate" -> rows.sort(Comparator.comparingDouble(TopicRow::perSecond).reversed());
      case "events" -> rows.sort(Comparator.comparingLong(TopicRow::events).reversed());
      case "size" -> rows.sort(Comparator.comparingLong(TopicRow::bytes).reversed());
      case "partitions" -> rows.sort(Comparator.comparingInt(TopicRow::partitions).reversed());
      default -> throw Rejection.badRequest("sort must be name, rate, events, size or partitions");
    }
    return new Topics(Paging.of(rows, params), sample.topics().size());
  }

  private Topic topic(Params params) throws InterruptedException {
    String name = params.required("name");
    TopicSample topic = view.topic(name);
    Collection<GroupSample> groups = view.groups().values();
    return new Topic(
        TopicRow.of(topic),
        String.valueOf(topic.description().topicId()),
        topic.description().created().toEpochMilli(),
        Paging.of(topic.partitions().stream().map(Pages::partition).toList(), params),
        SettingValues.of(topic.description().settings()),
        SettingValues.of(topic.description().ownSettings()),
        view.mayRead(name),
        Paging.of(GroupRow.ofTopic(name, groups), params),
        Math.max(0, view.sample().groups().size() - groups.size()));
  }

  private static PartitionRow partition(PartitionSample partition) {
    ReplicaDescription leader = partition.leader();
    return new PartitionRow(
        partition.partition(),
        partition.leaderNode(),
        leader == null ? 0 : leader.term(),
        partition.start(),
        partition.end(),
        partition.storedBytes(),
        partition.perSecond(),
        partition.replicas().stream().map(Pages::replica).toList());
  }

  private static ReplicaRow replica(ReplicaDescription replica) {
    return new ReplicaRow(
        replica.nodeId(),
        replica.role().name().toLowerCase(Locale.ROOT),
        replica.term(),
        replica.highWatermark(),
        replica.lagEvents(),
        replica.appliedIndex());
  }

  private Groups groups(Params params) {
    String search = params.text("search", "").toLowerCase(Locale.ROOT);
    List<GroupRow> rows =
        new ArrayList<>(
            GroupRow.all(view).stream()
                .filter(group -> group.name().toLowerCase(Locale.ROOT).contains(search))
                .toList());
    switch (params.text("sort", "lag")) {
      case "lag" -> rows.sort(GroupRow.WORST);
      case "name" -> rows.sort(Comparator.comparing(GroupRow::name));
      case "members" -> rows.sort(Comparator.comparingInt(GroupRow::members).reversed());
      default -> throw Rejection.badRequest("sort must be lag, name or members");
    }
    return new Groups(Paging.of(rows, params), view.sample().groups().size());
  }

  private Nodes nodes(ClusterSample sample) {
    return new Nodes(
        NodeRow.all(sample),
        sample.cluster().metadataLeader(),
        sample.cluster().metadataTerm(),
        sample.cluster().revision(),
        sample.cluster().features().current(),
        sample.cluster().features().supported(),
        ReplicaSum.all(sample),
        sample.cluster().runningMoves(),
        sample.cluster().stuckMoves(),
        view.changes(Integer.MAX_VALUE));
  }
}
