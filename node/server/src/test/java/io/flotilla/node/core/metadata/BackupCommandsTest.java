package io.flotilla.node.core.metadata;

import static io.flotilla.proto.types.v1.ErrorReason.ERROR_REASON_BACKUP_INCOMPLETE;
import static io.flotilla.proto.types.v1.ErrorReason.ERROR_REASON_INVALID_ARGUMENT;
import static io.flotilla.proto.types.v1.ErrorReason.ERROR_REASON_LEADER_UNKNOWN;
import static io.flotilla.proto.types.v1.ErrorReason.ERROR_REASON_NO_BACKUP;
import static io.flotilla.proto.types.v1.ErrorReason.ERROR_REASON_POLICY_VIOLATION;
import static io.flotilla.proto.types.v1.ErrorReason.ERROR_REASON_RESTORING;
import static io.flotilla.proto.types.v1.ErrorReason.ERROR_REASON_TOPIC_EXISTS;

import io.flotilla.proto.state.v1.AlterBackup;
import io.flotilla.proto.state.v1.BackupState;
import io.flotilla.proto.state.v1.ClosedTopics;
import io.flotilla.proto.state.v1.MetadataCommand;
import io.flotilla.proto.state.v1.PointWriter;
import java.util.List;
import org.junit.jupiter.api.Test;

/** What the metadata accepts of the backup and of restores. */
class BackupCommandsTest {
  private final Metadata metadata = new Metadata();

  private static MetadataCommand.Builder of(AlterBackup.Builder change) {
    return MetadataCommand.newBuilder().setAlterBackup(change);
  }

  static MetadataCommand.Builder start(String url, long lastRun) {
    BackupState.Builder wanted = BackupState.newBuilder().setUrl(url).setClusterId("c");
    return of(AlterBackup.newBuilder().setStart(wanted).setRun(lastRun));
  }

  static MetadataCommand.Builder stop() {
    return of(AlterBackup.newBuilder().setStop(true));
  }

  static MetadataCommand.Builder point(long run, long writer, long number) {
    PointWriter.Builder point = PointWriter.newBuilder().setId(writer).setLastNumber(number);
    return of(AlterBackup.newBuilder().setRun(run).setBeginPoint(point));
  }

  static MetadataCommand.Builder accept(long run, long below) {
    return of(AlterBackup.newBuilder().setRun(run).setAcceptBelow(below));
  }

  /** Begins the restore of a topic, or of the cluster if the name is empty. */
  static MetadataCommand.Builder restore(String topic, boolean follow) {
    MetadataCommand.Builder command = MetadataCommand.newBuilder();
    command.getAlterRestoreBuilder().getJobBuilder().setTopic(topic).setFollow(follow);
    return command;
  }

  static MetadataCommand.Builder end(long restore) {
    MetadataCommand.Builder command = MetadataCommand.newBuilder();
    command.getAlterRestoreBuilder().setNumber(restore).getJobBuilder().setEnded(true);
    return command;
  }

  private long run() {
    return metadata.image().backup().getRun();
  }

  @Test
  void onlyThePresentRunBeginsPointsAndTheirNumbersRise() {
    metadata.refused(ERROR_REASON_NO_BACKUP, point(0, 1, 1));
    metadata.done(start("/a", 0));
    long first = run();
    metadata.done(point(first, 1, 5));
    metadata.refused(ERROR_REASON_LEADER_UNKNOWN, point(first, 2, 5));
    metadata.refused(ERROR_REASON_INVALID_ARGUMENT, start("/b", first));
    metadata.done(stop());
    metadata.refused(ERROR_REASON_NO_BACKUP, point(first, 1, 6));
    metadata.refused(ERROR_REASON_INVALID_ARGUMENT, start("/a", 0));
    metadata.done(start("/b", first));
    metadata.refused(ERROR_REASON_NO_BACKUP, accept(first, 6));
    metadata.done(point(run(), 1, 6));
  }

  @Test
  void aRestoreOverwritesNothingAndKeepsItsNames() {
    List.of(Metadata.register(1, "a"), Metadata.register(2, "b"), Metadata.register(3, "c"))
        .forEach(metadata::done);
    long standby = metadata.done(restore("", true)).getRestore();
    metadata.refused(ERROR_REASON_POLICY_VIOLATION, Metadata.newTopic("t", 1, ""));
    metadata.refused(ERROR_REASON_INVALID_ARGUMENT, restore("t", false));
    metadata.done(end(standby));
    metadata.refused(ERROR_REASON_INVALID_ARGUMENT, end(standby));
    metadata.done(Metadata.newTopic("t", 1, ""));
    metadata.refused(ERROR_REASON_TOPIC_EXISTS, restore("t", false));
    metadata.refused(ERROR_REASON_TOPIC_EXISTS, restore("", false));
    metadata.done(restore("u", false));
    metadata.refused(ERROR_REASON_INVALID_ARGUMENT, restore("u", false));
    metadata.refused(ERROR_REASON_RESTORING, Metadata.newTopic("u", 1, ""));
    for (int i = 1; i < MetadataLimits.RESTORES_MAX; i++) {
      metadata.done(restore("u" + i, false));
    }
    metadata.refused(ERROR_REASON_INVALID_ARGUMENT, restore("v", false));
  }

  @Test
  void aDeletionIsRejectedIfItsTopicWasOpenSinceItsLastBackup() {
    List.of(Metadata.register(1, "a"), Metadata.register(2, "b"), Metadata.register(3, "c"))
        .forEach(metadata::done);
    int topicId = (int) metadata.done(Metadata.newTopic("t", 1, "")).getTopicId();
    metadata.done(start("/a", 0));

    ClosedTopics expired = close(topicId, 1);
    metadata.done(of(AlterBackup.newBuilder().setRun(run()).setReopen(expired)));
    ClosedTopics lost = close(topicId, 2);
    metadata.refused(ERROR_REASON_BACKUP_INCOMPLETE, deleteAfter(expired));

    metadata.done(of(AlterBackup.newBuilder().setRun(run()).setRestartAfterLoss("emptied")));
    metadata.refused(ERROR_REASON_BACKUP_INCOMPLETE, deleteAfter(lost));

    ClosedTopics stopped = close(topicId, 3);
    metadata.done(stop());
    metadata.done(start("/a", run()));
    metadata.refused(ERROR_REASON_BACKUP_INCOMPLETE, deleteAfter(stopped));

    metadata.done(deleteAfter(close(topicId, 4)));
  }

  private ClosedTopics close(int topicId, long id) {
    ClosedTopics closed = ClosedTopics.newBuilder().addTopicIds(topicId).setId(id).build();
    metadata.done(of(AlterBackup.newBuilder().setRun(run()).setClose(closed)));
    return closed;
  }

  private static MetadataCommand.Builder deleteAfter(ClosedTopics closed) {
    MetadataCommand.Builder command = Metadata.delete("t", 0);
    command.getDeleteTopicsBuilder().getTopicsBuilder(0).setClosingId(closed.getId());
    return command;
  }
}
