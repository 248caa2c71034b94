package io.flotilla.node.core.metadata;

import io.flotilla.node.model.Coordinators;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.model.PartitionId;
import io.flotilla.node.model.TopicName;
import io.flotilla.node.store.Table;
import io.flotilla.node.store.WriteBatch;
import io.flotilla.proto.state.v1.AlterTopic;
import io.flotilla.proto.state.v1.CreateTopic;
import io.flotilla.proto.state.v1.CreateTopics;
import io.flotilla.proto.state.v1.DeleteTopic;
import io.flotilla.proto.state.v1.DeleteTopics;
import io.flotilla.proto.state.v1.MetadataOutcome;
import io.flotilla.proto.state.v1.PartitionGrowth;
import io.flotilla.proto.state.v1.PartitionPlacement;
import io.flotilla.proto.state.v1.PastSettings;
import io.flotilla.proto.state.v1.PreferLeader;
import io.flotilla.proto.state.v1.RaftGroupChoice;
import io.flotilla.proto.state.v1.StoredTopicSettings;
import io.flotilla.proto.state.v1.TopicOutcome;
import io.flotilla.proto.state.v1.TopicState;
import io.flotilla.proto.types.v1.ErrorReason;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntSupplier;

/** Applies commands that create, alter and delete topics. Confined to the apply thread. */
record TopicCommands(MetadataState state) {

  /** Applies one topic of a batch. Returns its id, or a rejection, which changes nothing. */
  private static TopicOutcome each(IntSupplier change) {
    try {
      return TopicOutcome.newBuilder().setTopicId(change.getAsInt()).build();
    } catch (FlotillaException rejection) {
      return TopicOutcome.newBuilder()
          .setError(rejection.reason())
          .setMessage(String.valueOf(rejection.getMessage()))
          .build();
    }
  }

  void create(
      CreateTopics command, long timeMs, WriteBatch batch, MetadataOutcome.Builder outcome) {
    long next = state.counters().getNextTopicId();
    NewRaftGroups groups = new NewRaftGroups(state, command.getRaftGroupsList(), batch);
    for (CreateTopic topic : command.getTopicsList()) {
      outcome.addTopics(each(() -> create(topic, groups, timeMs, batch)));
    }
    if (state.counters().getNextTopicId() > next) {
      state.raiseRevision(batch);
    }
  }

  private int create(CreateTopic command, NewRaftGroups groups, long timeMs, WriteBatch batch) {
    TopicInfo hidden = state.hiddenTopic();
    if (!command.getName().equals(Coordinators.TOPIC)) {
      TopicName.check(command.getName(), state.featureLevel());
    } else if (hidden != null) {
      return hidden.topicId(); // Several nodes may request it at the same time.
    }
    TopicInfo existing = state.topics().get(command.getName());
    if (existing != null) {
      requireSameRequest(existing, command, batch);
      return existing.topicId();
    }
    RestoreCommands.requireMayCreate(command, state.backup());
    checkPartitions(command);
    ReplicaCountCheck.requireFor(command.getReplicationFactor(), state.nodes().values());
    command.getRaftGroupsList().forEach(group -> groups.check(group, command.getOwnRaftGroups()));
    SettingRules.check(command.getSettings());
    return write(command, groups, timeMs, batch);
  }

  /** Throws TOPIC_EXISTS unless the command is a retry of the request that created the topic. */
  private static void requireSameRequest(
      TopicInfo existing, CreateTopic command, WriteBatch batch) {
    String requestId = row(existing, batch).getRequestId();
    if (requestId.isEmpty() || !requestId.equals(command.getRequestId())) {
      throw new FlotillaException(
          ErrorReason.ERROR_REASON_TOPIC_EXISTS,
          "topic \"" + command.getName() + "\" exists, with id " + existing.topicId());
    }
  }

  static TopicState row(TopicInfo topic, WriteBatch batch) {
    byte[] row = batch.get(Table.METADATA, MetadataKeys.topic(topic.topicId()));
    if (row == null) {
      throw new IllegalStateException("topic " + topic.topicId() + " has no row");
    }
    return MetadataReader.parse(TopicState.parser(), row);
  }

  private static void checkPartitions(CreateTopic command) {
    int partitions = command.getPartitions();
    if (partitions < 1 || partitions > MetadataLimits.PARTITIONS_PER_TOPIC_MAX) {
      throw FlotillaException.invalid(
          partitions
              + " partitions were requested; allowed are 1 to "
              + MetadataLimits.PARTITIONS_PER_TOPIC_MAX);
    }
    int groups = command.getRaftGroupsCount();
    if (groups < 1 || groups > partitions) {
      throw FlotillaException.invalid(
          groups + " Raft groups cannot hold " + partitions + " partitions");
    }
  }

  private int write(CreateTopic command, NewRaftGroups groups, long timeMs, WriteBatch batch) {
    int topicId = Math.toIntExact(state.counters().getNextTopicId());
    state.setCounters(state.counters().toBuilder().setNextTopicId(topicId + 1L).build(), batch);
    TopicState.Builder topic =
        TopicState.newBuilder()
            .setTopicId(topicId)
            .setName(command.getName())
            .setReplicationFactor( // A node may have joined since the topic was placed.
                command.getFollowsNodes()
                    ? ReplicaCountCheck.following(state.nodes().values())
                    : command.getReplicationFactor())
            .setFollowsNodes(command.getFollowsNodes())
            .setCreatedUnixMs(timeMs)
            .setRequestId(command.getRequestId())
            .setSettings(command.getSettings());
    if (command.hasRestoring()) {
      topic.setRestoring(command.getRestoring());
      if (command.getFirstTopicId() != 0) {
        topic.getPastBuilder().setFirstTopicId(command.getFirstTopicId());
      }
      command
          .getEarlierPartitionCountsList()
          .forEach(count -> topic.addGrowthsBuilder().setPartitionsBefore(count));
    }
    List<RaftGroupChoice> choices = command.getRaftGroupsList();
    addPartitions(topic, command.getPartitions(), choices, groups, command.getOwnRaftGroups());
    state.putTopic(topic.build(), batch);
    return topicId;
  }

  /** Assigns new partitions to the groups round-robin. */
  private void addPartitions(
      TopicState.Builder topic,
      int added,
      List<RaftGroupChoice> choices,
      NewRaftGroups groups,
      boolean own) {
    int first = topic.getPartitionsCount();
    Map<Long, List<PartitionId>> carried = new LinkedHashMap<>();
    for (int i = 0; i < added; i++) {
      long group = groups.number(choices.get(i % choices.size()), own);
      PartitionId id = new PartitionId(Math.toIntExact(topic.getTopicId()), first + i);
      carried.computeIfAbsent(group, any -> new ArrayList<>()).add(id);
      topic.addPartitions(
          PartitionPlacement.newBuilder().setPartition(first + i).setRaftGroup(group));
    }
    carried.forEach(state::carry);
  }

  /**
   * Changes a topic's settings or replication factor, or adds partitions. A command that changes
   * nothing also succeeds.
   */
  void alter(AlterTopic command, WriteBatch batch, MetadataOutcome.Builder outcome) {
    TopicInfo topic = existing(command.getName(), command.getTopicId());
    StoredTopicSettings after = SettingRules.altered(topic.settings(), command);
    int added = SettingRules.added(topic, command, state.featureLevel());
    if (command.getRestore() != 0) {
      RestoreCommands.requireImporting(command.getRestore(), state.backup());
    }
    int factor =
        command.getReplicationFactor() == 0
            ? topic.replicationFactor()
            : command.getReplicationFactor();
    if (factor > topic.replicationFactor()) {
      ReplicaCountCheck.requireFor(factor, state.nodes().values());
    }
    boolean chooses =
        topic.followsNodes() && command.getReplicationFactor() != 0 && command.getRestore() == 0;
    if (added > 0
        || chooses
        || factor != topic.replicationFactor()
        || !after.equals(topic.settings())) {
      TopicState.Builder row =
          row(topic, batch).toBuilder().setSettings(after).setReplicationFactor(factor);
      row.setFollowsNodes(topic.followsNodes() && !chooses);
      PastSettings past = SettingRules.past(topic, after);
      row.clearPast();
      if ((past.getTiered() || past.getCompacted())
          && state.featureLevel() >= MetadataLimits.BACKUP_LEVEL) {
        row.setPast(past);
      }
      if (topic.past().getFirstTopicId() != 0) {
        row.getPastBuilder().setFirstTopicId(topic.past().getFirstTopicId());
      }
      if (added > 0) {
        grow(topic, command, row, batch);
      }
      state.putTopic(row.build(), batch);
      state.raiseRevision(batch);
    }
    outcome.setTopicId(topic.topicId());
  }

  private void grow(TopicInfo topic, AlterTopic command, TopicState.Builder row, WriteBatch batch) {
    boolean own = state.group(topic.groups().get(0)).exclusive();
    NewRaftGroups groups = new NewRaftGroups(state, command.getOpenedList(), batch);
    if (command.getRaftGroupsCount() == 0) {
      throw FlotillaException.invalid("the command names no Raft group for the new partitions");
    }
    command.getRaftGroupsList().stream()
        .filter(choice -> !topic.groups().contains(choice.getRaftGroup()))
        .forEach(choice -> groups.check(choice, own));
    row.addGrowths(
        PartitionGrowth.newBuilder()
            .setPartitionsBefore(topic.partitionCount())
            .setNextProducerSerial(state.counters().getNextProducerSerial()));
    state.retireProducerSerials(batch);
    int added = command.getPartitions() - topic.partitionCount();
    addPartitions(row, added, command.getRaftGroupsList(), groups, own);
  }

  /** After a change of the nodes. The metadata leader then moves the replicas. */
  void followNodes(WriteBatch batch) {
    int factor = ReplicaCountCheck.following(state.nodes().values());
    for (TopicInfo topic : List.copyOf(state.topics().values())) {
      if (topic.followsNodes() && topic.replicationFactor() != factor) {
        state.putTopic(row(topic, batch).toBuilder().setReplicationFactor(factor).build(), batch);
      }
    }
  }

  /** Older topics do not say who chose their replicas. Those that have all they can have follow. */
  void markFollowers(WriteBatch batch) {
    int factor = ReplicaCountCheck.following(state.nodes().values());
    for (TopicInfo topic : List.copyOf(state.topics().values())) {
      if (factor < ReplicaCountCheck.DEFAULT && topic.replicationFactor() == factor) {
        state.putTopic(row(topic, batch).toBuilder().setFollowsNodes(true).build(), batch);
      }
    }
  }

  /** Sets the preferred leader. Also succeeds if that node is already preferred. */
  void prefer(PreferLeader command, WriteBatch batch, MetadataOutcome.Builder outcome) {
    TopicInfo topic = existing(command.getTopic(), command.getTopicId());
    int partition = topic.partition(command.getPartition()).partition();
    RaftGroupInfo group = state.group(topic.groups().get(partition));
    String preferred = group.peerOn(command.getNodeId());
    boolean asked = group.leaderNode() == command.getNodeId() || group.leaderWanted();
    if (!preferred.equals(group.peers().get(0)) || !asked) {
      List<String> peers = new ArrayList<>(group.peers());
      peers.remove(preferred);
      peers.add(0, preferred);
      state.putWanted(group, peers, batch);
      state.raiseRevision(batch);
    }
    outcome.setTopicId(topic.topicId());
  }

  /**
   * @param topicId the expected id; 0 = any topic with this name
   */
  private TopicInfo existing(String name, long topicId) {
    TopicInfo topic = state.topics().get(name);
    if (topic == null) {
      throw new FlotillaException(
          ErrorReason.ERROR_REASON_TOPIC_NOT_FOUND, "there is no topic \"" + name + "\"");
    }
    if (topicId != 0 && topicId != topic.topicId()) {
      throw new FlotillaException(
          ErrorReason.ERROR_REASON_WRONG_TOPIC_INCARNATION,
          "topic \"" + name + "\" has id " + topic.topicId() + ", not " + topicId);
    }
    return topic;
  }

  void delete(DeleteTopics command, WriteBatch batch, MetadataOutcome.Builder outcome) {
    int topics = state.topics().size();
    for (DeleteTopic topic : command.getTopicsList()) {
      outcome.addTopics(each(() -> delete(topic, batch)));
    }
    boolean changed = state.topics().size() < topics;
    for (long number : command.getRaftGroupsList()) {
      RaftGroupInfo group = state.groups().get(number);
      if (group != null && group.partitions().isEmpty()) {
        state.removeGroup(number, batch);
        changed = true;
      }
    }
    if (changed) {
      state.raiseRevision(batch);
    }
  }

  private int delete(DeleteTopic command, WriteBatch batch) {
    TopicInfo topic = existing(command.getName(), command.getTopicId());
    long closingId = command.getClosingId();
    if (closingId != 0
        && state.backup().getClosedList().stream().noneMatch(one -> one.getId() == closingId)) {
      throw new FlotillaException(
          ErrorReason.ERROR_REASON_BACKUP_INCOMPLETE,
          "topic \""
              + topic.name()
              + "\" was not deleted, because the backup may lack its newest events: try again");
    }
    return delete(topic, batch);
  }

  int delete(TopicInfo topic, WriteBatch batch) {
    state.removeTopic(topic, batch);
    topic.groups().stream()
        .distinct()
        .forEach(group -> state.release(group, topic.topicId(), batch));
    return topic.topicId();
  }
}
