package io.flotilla.cluster.harness;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.BackupSource;
import io.flotilla.client.Backups;
import io.flotilla.client.ClusterRestore;
import io.flotilla.client.Restore;
import io.flotilla.client.TopicRestore;
import java.time.Duration;
import java.util.stream.Stream;

/** Runs restores to their end. Each method fails if the restore does. */
public record Restoring(Backups backups, Duration atMost) {

  public Restore cluster(String url) {
    return await(backups.restoreCluster(ClusterRestore.of(BackupSource.of(url)), atMost));
  }

  /** Returns when the standby has imported its first point. */
  public Restore follow(String url) {
    ClusterRestore standby = ClusterRestore.of(BackupSource.of(url)).withFollow(true);
    return await(backups.restoreCluster(standby, atMost));
  }

  /** From the cluster's own backup. */
  public Restore topic(String topic, String as) {
    return await(backups.restoreTopic(TopicRestore.of(topic).withNewName(as), atMost));
  }

  /** The present state of a restore. */
  public Restore now(Restore begun) {
    return backups.listRestores().stream()
        .filter(one -> one.id().equals(begun.id()))
        .findAny()
        .orElseThrow();
  }

  private Restore await(Restore begun) {
    Await.untilNone(
        begun.id() + " ends",
        atMost,
        () ->
            Stream.of(now(begun))
                .filter(one -> one.state() == Restore.State.RUNNING)
                .map(Restore::toString)
                .toList());
    Restore ended = now(begun);
    assertThat(ended.state()).as("%s", ended).isIn(Restore.State.DONE, Restore.State.FOLLOWING);
    return ended;
  }
}
