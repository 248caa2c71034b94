package io.flotilla.node.backup;

import com.google.common.collect.Lists;
import io.flotilla.node.backup.save.MetadataLeader;
import io.flotilla.node.core.metadata.MetadataImage;
import io.flotilla.node.core.metadata.MetadataReader;
import io.flotilla.node.core.metadata.RaftGroupInfo;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.proto.internal.v1.CollectGroup;
import io.flotilla.proto.internal.v1.GroupSaved;
import io.flotilla.proto.internal.v1.RoundStep;
import io.flotilla.proto.internal.v1.RunBackupTaskRequest;
import io.flotilla.proto.internal.v1.RunBackupTaskResponse;
import io.flotilla.proto.state.v1.AlterBackup;
import io.flotilla.proto.state.v1.MetadataCommand;
import io.flotilla.proto.state.v1.PointWriters;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.stream.Collectors;

/** One leadership of the metadata on this node. Thread-safe. */
record LocalMetadataLeader(BackupNode node, BackupNode.Leadership leadership, BackupPeers peers)
    implements MetadataLeader {

  private static final Duration COLLECTING_MAX = Duration.ofHours(1);

  @Override
  public MetadataImage image() {
    return node.image();
  }

  @Override
  public PointWriters writers() {
    return MetadataReader.pointWriters(node.store());
  }

  @Override
  public void commit(AlterBackup change) {
    requireLeadership();
    node.commit(MetadataCommand.newBuilder().setAlterBackup(change));
    requireLeadership();
  }

  private void requireLeadership() {
    if (!leadership.equals(node.metadataLeadership())) {
      throw FlotillaException.notLeader("this node no longer leads the metadata", null);
    }
  }

  @Override
  public List<GroupSaved> noteOffsets(RoundStep step) {
    return ask(step, LedGroups.NOTING_MAX, RunBackupTaskRequest.Builder::setNoteOffsets);
  }

  @Override
  public List<GroupSaved> saveEvents(RoundStep step) {
    return ask(step, LedGroups.SAVING_MAX, RunBackupTaskRequest.Builder::setSaveEvents);
  }

  private int leaderOf(long raftGroup) {
    RaftGroupInfo group = image().group(raftGroup);
    return group == null ? 0 : node.leaderOf(group);
  }

  private List<GroupSaved> ask(
      RoundStep step,
      Duration max,
      BiFunction<RunBackupTaskRequest.Builder, RoundStep, RunBackupTaskRequest.Builder> as) {
    List<CompletableFuture<List<GroupSaved>>> calls = new ArrayList<>();
    step.getGroupsList().stream()
        .collect(Collectors.groupingBy(group -> leaderOf(group.getRaftGroup())))
        .forEach(
            (leader, groups) -> {
              RoundStep some = step.toBuilder().clearGroups().addAllGroups(groups).build();
              calls.add(
                  peers
                      .run(leader, as.apply(RunBackupTaskRequest.newBuilder(), some), max)
                      .thenApply(RunBackupTaskResponse::getGroupsList)
                      .exceptionally(
                          fault ->
                              Lists.transform(
                                  groups,
                                  one -> LedGroups.failed(one, BackupPeers.rejection(fault)))));
            });
    return calls.stream().flatMap(call -> BackupPeers.await(call).stream()).toList();
  }

  @Override
  public void collect(CollectGroup task) {
    int leader = leaderOf(task.getOldest().getRaftGroup());
    peers.call(leader, RunBackupTaskRequest.newBuilder().setCollect(task), COLLECTING_MAX);
  }
}
