package io.flotilla.client;

import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The backups at a URL.
 *
 * @param clusters sorted by id; at most 100
 */
public record BackupList(String url, List<Cluster> clusters) {

  /**
   * The backup of one cluster.
   *
   * @param own whether it is the cluster that responded
   * @param oldest when its oldest point ended; null if there is none
   * @param newest null if there is none
   * @param newestWhole when its newest whole point ended; null if there is none
   * @param topics those of the newest point, and deleted ones, by name; 5,000 at most in a list
   * @param topicCount how many topics match, also those that are not listed
   * @param foreignPoint the newest point of another copy of that cluster; empty: none
   * @param problem why its newest point cannot be read; empty: it can
   */
  public record Cluster(
      String clusterId,
      boolean own,
      long pointCount,
      @Nullable Instant oldest,
      @Nullable BackupPoint newest,
      @Nullable Instant newestWhole,
      List<Topic> topics,
      int topicCount,
      String foreignPoint,
      String problem) {
    public Cluster {
      topics = List.copyOf(topics);
    }
  }

  /**
   * A topic in a backup.
   *
   * @param topicId its id in the cluster that wrote the backup
   * @param lastPoint when the last point that has it ended; null if it was not deleted
   */
  public record Topic(String name, long topicId, int partitionCount, @Nullable Instant lastPoint) {}

  public BackupList {
    clusters = List.copyOf(clusters);
  }
}
