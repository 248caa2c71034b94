package io.flotilla.client;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The state of a cluster's backup, as the metadata leader knows it.
 *
 * @param url empty if it never ran
 * @param clusterId the folder below the URL. If it is not this cluster's id, this cluster is a
 *     copy, whose backup is stopped
 * @param keep how long a point stays restorable
 * @param interval the time between two points
 * @param started null if it never ran
 * @param restorableFrom the oldest point, or the last loss if that is later; null if none is known
 * @param restorableTo all that was acknowledged before this time is restorable; null if no such
 *     time is known
 * @param clock the metadata leader's time when it responded
 * @param problem why the last round wrote no point, or events are not evicted; empty: no fault
 * @param behind the Raft groups that were behind in the last round; at most 100
 * @param collected when old objects were last deleted; null: never
 * @param collectorProblem why old objects are not deleted; empty: they are
 * @param foreignPoint a point that another copy of this cluster has written; empty: none
 * @param lostObjects objects that are missing or damaged, and not replaced yet; at most 100
 * @param missedEvents events that were deleted before their upload, since this metadata leader
 *     began
 * @param excludedTopics how many topics were created with {@code backup=false}
 * @param stopped when it was stopped; null if it runs, or never ran
 * @param nextKeep a shorter window that is not in force yet; null: none
 * @param loss the last object that was found missing or damaged; null: none within the window
 */
public record BackupStatus(
    boolean running,
    String url,
    String clusterId,
    Duration keep,
    Duration interval,
    @Nullable Instant started,
    @Nullable Instant restorableFrom,
    @Nullable Instant restorableTo,
    Instant clock,
    String problem,
    List<Delay> behind,
    @Nullable Instant collected,
    String collectorProblem,
    String foreignPoint,
    List<String> lostObjects,
    long missedEvents,
    int excludedTopics,
    @Nullable Instant stopped,
    @Nullable NextKeep nextKeep,
    @Nullable Loss loss) {
  /** A shorter window, and when it takes effect and deletes the older points. */
  public record NextKeep(Duration keep, Instant from) {}

  /** A lost object, as text. Even if it is replaced, the points before that time may need it. */
  public record Loss(String what, Instant at) {}

  /**
   * A Raft group whose newest events are not restorable.
   *
   * @param what its partitions, as text
   * @param waitingBytes bytes of events that wait for their upload; 0 if not known
   */
  public record Delay(long raftGroup, String what, String why, long waitingBytes) {}

  public BackupStatus {
    behind = List.copyOf(behind);
    lostObjects = List.copyOf(lostObjects);
  }

  /** How much of the most recent time a restore would lack; null if that is not known. */
  public @Nullable Duration lag() {
    return restorableTo == null ? null : Duration.between(restorableTo, clock);
  }
}
