package io.flotilla.client;

import java.util.List;

/**
 * The progress or the result of verifying a point.
 *
 * @param clusterId the cluster that wrote the point
 * @param partitionsDone partitions that have been read
 * @param bytesDone bytes of events that have been read
 * @param bytes the approximate bytes of all events
 * @param events events that have been read
 * @param problems what a restore would lack, with objects and offsets; at most 100. Only the result
 *     has them. Empty: the point is restorable
 */
public record BackupVerification(
    String url,
    String clusterId,
    BackupPoint point,
    int partitionsDone,
    int partitionCount,
    long bytesDone,
    long bytes,
    long events,
    List<String> problems) {

  public BackupVerification {
    problems = List.copyOf(problems);
  }
}
