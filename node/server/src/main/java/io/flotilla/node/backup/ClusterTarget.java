package io.flotilla.node.backup;

import static java.util.Objects.requireNonNull;

import com.google.common.collect.Lists;
import com.google.common.math.LongMath;
import io.flotilla.node.backup.format.BackupFolder;
import io.flotilla.node.backup.restore.RestoreTarget;
import io.flotilla.node.core.metadata.MetadataImage;
import io.flotilla.node.core.metadata.TopicInfo;
import io.flotilla.node.model.Coordinators;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.model.PartitionId;
import io.flotilla.node.partition.Partition;
import io.flotilla.node.router.ImageWait;
import io.flotilla.proto.internal.v1.DamagedObject;
import io.flotilla.proto.internal.v1.RunBackupTaskRequest;
import io.flotilla.proto.internal.v1.RunBackupTaskResponse;
import io.flotilla.proto.state.v1.AlterRestore;
import io.flotilla.proto.state.v1.AlterTopic;
import io.flotilla.proto.state.v1.AppendOutcome;
import io.flotilla.proto.state.v1.ConsumerGroupCommand;
import io.flotilla.proto.state.v1.CreateTopic;
import io.flotilla.proto.state.v1.DeleteTopic;
import io.flotilla.proto.state.v1.MetadataCommand;
import io.flotilla.proto.state.v1.PartitionCommand;
import io.flotilla.proto.state.v1.TopicOutcome;
import io.flotilla.proto.types.v1.ErrorReason;
import io.flotilla.retry.ErrorClass;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** This cluster as the target of restores, on its metadata leader. Thread-safe. */
record ClusterTarget(BackupNode node, BackupPeers peers) implements RestoreTarget {

  /** A change of leaders is waited for this long, before it counts as an obstacle. */
  private static final Duration RETRYING_MAX = Duration.ofSeconds(15);

  private static final Duration PAUSE = Duration.ofMillis(50);

  @Override
  public MetadataImage image() {
    return node.image();
  }

  /** The commands are idempotent, so they are repeated after any fault that passes. */
  @Override
  public List<AppendOutcome> commit(List<PartitionCommand> commands) {
    AppendOutcome[] outcomes = new AppendOutcome[commands.size()];
    List<Integer> open = IntStream.range(0, commands.size()).boxed().collect(Collectors.toList());
    long giveUp = node.time().nanos() + RETRYING_MAX.toNanos();
    while (!open.isEmpty()) {
      if (node.metadataLeadership() == null) {
        throw FlotillaException.notLeader("this node no longer leads the metadata", null);
      }
      FlotillaException fault = sendSome(commands, open, outcomes);
      if (open.removeIf(index -> outcomes[index] != null)) {
        giveUp = node.time().nanos() + RETRYING_MAX.toNanos();
      } else if (fault != null) {
        if (!ErrorClass.isTransient(fault.reason()) || node.time().nanos() - giveUp > 0) {
          throw fault;
        }
        awaitChange(PAUSE);
      }
    }
    return List.of(outcomes);
  }

  /** Sends each leader its next commands, and waits for all. Returns a fault, if there was one. */
  private @Nullable FlotillaException sendSome(
      List<PartitionCommand> commands, List<Integer> open, AppendOutcome[] outcomes) {
    Map<Long, Integer> leaders = new HashMap<>(); // Fixed, so that a partition keeps its order.
    Map<Integer, List<Integer>> byNode = new HashMap<>();
    Map<Integer, Long> bytes = new HashMap<>();
    for (int index : open) {
      PartitionCommand command = commands.get(index);
      int leader = leaders.computeIfAbsent(command.getPartitionId(), this::leaderOf);
      long total = bytes.merge(leader, (long) command.getSerializedSize(), Long::sum);
      if (!byNode.containsKey(leader) || total <= node.config().grpc().messageBytesMax() / 4) {
        byNode.computeIfAbsent(leader, any -> new ArrayList<>()).add(index);
      }
    }
    Map<Integer, CompletableFuture<RunBackupTaskResponse>> calls = new HashMap<>();
    byNode.forEach(
        (leader, some) -> {
          RunBackupTaskRequest.Builder task = RunBackupTaskRequest.newBuilder();
          some.forEach(index -> task.getImportsBuilder().addCommands(commands.get(index)));
          calls.put(leader, peers.run(leader, task, BackupNode.COMMIT_MAX));
        });
    FlotillaException fault = null;
    for (var some : byNode.entrySet()) {
      try {
        Iterator<AppendOutcome> each =
            BackupPeers.await(requireNonNull(calls.get(some.getKey())))
                .getOutcomesList()
                .iterator();
        some.getValue().forEach(index -> outcomes[index] = each.next());
      } catch (FlotillaException why) {
        String what =
            image().nameOf(PartitionId.of(commands.get(some.getValue().get(0)).getPartitionId()));
        fault =
            new FlotillaException(
                why.reason(), "an import into " + what + " waits: " + why.getMessage());
      }
    }
    return fault;
  }

  private int leaderOf(long partitionId) {
    PartitionId id = PartitionId.of(partitionId);
    if (image().isGone(id.topicId())) {
      throw new FlotillaException(
          ErrorReason.ERROR_REASON_WRONG_TOPIC_INCARNATION, "one of its topics was deleted");
    }
    return node.router().leaderOf(id).nodeId(node.router().nodeId());
  }

  /** Waits for a change of the metadata, such as a new leader, for this long at most. */
  void awaitChange(Duration max) {
    long revision = image().revision();
    BackupNode.await(images().until(image -> image.revision() != revision, max));
  }

  private ImageWait images() {
    return new ImageWait(node.router().metadataGroup().images(), Runnable::run);
  }

  /** The other side of {@link #commit}, on the leader of the commands' partitions. */
  CompletableFuture<List<AppendOutcome>> commitHere(List<PartitionCommand> commands) {
    List<Partition> partitions = commands.stream().map(this::importing).toList();
    List<CompletableFuture<AppendOutcome>> outcomes = new ArrayList<>();
    for (int i = 0; i < commands.size(); i++) {
      outcomes.add(partitions.get(i).propose(commands.get(i), ""));
    }
    return CompletableFuture.allOf(outcomes.toArray(CompletableFuture<?>[]::new))
        .thenApply(done -> outcomes.stream().map(CompletableFuture::join).toList());
  }

  private Partition importing(PartitionCommand command) {
    PartitionId id = PartitionId.of(command.getPartitionId());
    MetadataImage image = image();

    Partition partition = node.router().local(id);
    if (partition == null || !partition.leads()) {
      throw FlotillaException.notLeader(image.nameOf(id) + " has no leader at the moment", null);
    }
    TopicInfo topic = image.topic(id.topicId());
    ConsumerGroupCommand group = command.getConsumerGroup();
    boolean fits =
        topic == null
            ? image.isHidden(id.topicId())
                && (group.hasImportGroup() || (group.hasDelete() && image.isStandby()))
            : topic.isRestoring()
                && (command.hasImportBatches()
                    || command.hasImportOffsets()
                    || command.hasImportWork()
                    || command.hasImportScheduled());
    if (!fits) {
      throw FlotillaException.invalid(image.nameOf(id) + " is not being restored");
    }
    return partition;
  }

  @Override
  public void alter(AlterRestore change) {
    node.commit(MetadataCommand.newBuilder().setAlterRestore(change));
  }

  @Override
  public Map<String, FlotillaException> createTopics(List<CreateTopic> topics) {
    Map<String, FlotillaException> errors = new HashMap<>();
    for (List<CreateTopic> some : Lists.partition(topics, 5_000)) {
      List<CompletableFuture<Integer>> ids = node.controller().createTopics(some, "");
      for (int i = 0; i < some.size(); i++) {
        try {
          int id = BackupNode.await(ids.get(i));
          awaitImage(image -> image.nextTopicId() > id);
        } catch (FlotillaException why) {
          errors.put(some.get(i).getName(), why);
        }
      }
    }
    return errors;
  }

  private void awaitImage(Predicate<MetadataImage> shows) {
    BackupNode.await(images().until(shows, BackupNode.COMMIT_MAX.multipliedBy(2)));
  }

  @Override
  public void createCoordinators() {
    if (image().hiddenTopic() == null) {
      MetadataCommand.Builder command = MetadataCommand.newBuilder();
      command.getCreateTopicsBuilder().addTopicsBuilder().setName(Coordinators.TOPIC);
      TopicOutcome outcome = node.commit(command).getTopics(0);
      if (outcome.getTopicId() == 0) {
        throw FlotillaException.notLeader(outcome.getMessage(), null);
      }
    }
  }

  @Override
  public void alterTopic(AlterTopic change) {
    node.shown(BackupNode.await(node.controller().alterTopic(change, false, "")));
  }

  @Override
  public void deleteTopic(DeleteTopic topic) {
    int id = BackupNode.await(node.controller().deleteTopics(List.of(topic), "").get(0));
    awaitImage(image -> image.topic(id) == null);
  }

  @Override
  public long spareBytes() {
    long sum = 0;
    for (int id : image().nodes().keySet()) {
      sum = LongMath.saturatedAdd(sum, node.disks().spareBytes(id));
    }
    return sum;
  }

  @Override
  public void damaged(BackupFolder folder, DamagedObject object) {
    if (folder.isWrittenBy(node.clusterId(), image())) {
      peers.reportDamage(object);
    }
  }
}
