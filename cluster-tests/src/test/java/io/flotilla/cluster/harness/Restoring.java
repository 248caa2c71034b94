package io.flotilla.cluster.harness;

import static io.flotilla.proto.v1.RestoreState.RESTORE_STATE_DONE;
import static io.flotilla.proto.v1.RestoreState.RESTORE_STATE_FOLLOWING;
import static io.flotilla.proto.v1.RestoreState.RESTORE_STATE_RUNNING;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.Backups;
import io.flotilla.proto.v1.BackupSource;
import io.flotilla.proto.v1.Restore;
import io.flotilla.proto.v1.RestoreClusterRequest;
import io.flotilla.proto.v1.RestoreTopicRequest;
import java.time.Duration;
import java.util.stream.Stream;

/** Runs restores to their end. Each method fails if the restore does. */
public record Restoring(Backups backups, Duration atMost) {

  public Restore cluster(String url) {
    return await(backups.restoreCluster(from(url).build(), atMost));
  }

  /** Returns when the standby has imported its first point. */
  public Restore follow(String url) {

    return await(backups.restoreCluster(from(url).setFollow(true).build(), atMost));
  }

  /** From the cluster's own backup. */
  public Restore topic(String topic, String as) {
    return await(
        backups.restoreTopic(
            RestoreTopicRequest.newBuilder().setTopic(topic).setNewName(as).build(), atMost));
  }

  /** The present state of a restore. */
  public Restore now(Restore begun) {
    return backups.listRestores().stream()
        .filter(one -> one.getId().equals(begun.getId()))
        .findAny()
        .orElseThrow();
  }

  private static RestoreClusterRequest.Builder from(String url) {
    return RestoreClusterRequest.newBuilder().setSource(BackupSource.newBuilder().setUrl(url));
  }

  private Restore await(Restore begun) {
    Await.untilNone(
        begun.getId() + " ends",
        atMost,
        () ->
            Stream.of(now(begun))
                .filter(one -> one.getState() == RESTORE_STATE_RUNNING)
                .map(Restore::toString)
                .toList());
    Restore ended = now(begun);
    assertThat(ended.getState()).as("%s", ended).isIn(RESTORE_STATE_DONE, RESTORE_STATE_FOLLOWING);
    return ended;
  }
}
