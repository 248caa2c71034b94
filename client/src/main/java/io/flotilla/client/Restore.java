package io.flotilla.client;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A restore of a topic or a cluster.
 *
 * @param id {@code restore-NUMBER}, also its id as an operation; empty if it was only validated
 * @param url the URL that it reads
 * @param clusterId the cluster that wrote the backup
 * @param point the point that it restores. For a standby: the last one that it has imported
 * @param topic the name of the new topic; empty: the whole cluster
 * @param follow whether it makes this cluster a standby
 * @param started null if it was only validated
 * @param topicsDone topics that are complete
 * @param bytesDone the approximate bytes of events that are imported
 * @param bytes the approximate bytes of all its events, on one replica; 0 if not known yet
 * @param obstacle why it waits or has failed, and what to do; empty: nothing is in the way
 * @param gaps what a partial restore lacks; at most 100
 * @param warnings what differs from the source or does not fit; at most 100
 * @param reached a standby has all that the source had acknowledged before this time; null: none
 *     yet
 * @param sinceChecked how long ago a standby last found that it has the newest point; null: never.
 *     Only {@link Backups#listRestores} reports it
 */
public record Restore(
    String id,
    State state,
    String url,
    String clusterId,
    BackupPoint point,
    String topic,
    boolean follow,
    @Nullable Instant started,
    int topicsDone,
    int topicCount,
    long bytesDone,
    long bytes,
    String obstacle,
    List<String> gaps,
    List<String> warnings,
    @Nullable Instant reached,
    @Nullable Duration sinceChecked) {

  /** The beginning of each restore's id. */
  public static final String ID_PREFIX = "restore-";

  /** The state of a restore. */
  public enum State {
    /** It was only validated. */
    PLANNED,
    /** It imports, or waits for something that may pass by itself. */
    RUNNING,
    /** It cannot finish without the operator: see the obstacle. It still retries. */
    FAILED,
    /** A standby that has imported its first point. */
    FOLLOWING,
    /** All its topics are open. */
    DONE,
    /** It was cancelled, or its topic was deleted. */
    CANCELLED,
    /** A state that this client does not know. */
    UNKNOWN
  }

  public Restore {
    gaps = List.copyOf(gaps);
    warnings = List.copyOf(warnings);
  }
}
