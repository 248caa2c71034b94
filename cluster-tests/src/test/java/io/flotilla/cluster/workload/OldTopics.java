package io.flotilla.cluster.workload;

import io.flotilla.client.FlotillaClient;
import io.flotilla.client.FlotillaClientException;
import io.flotilla.proto.types.v1.ErrorReason;
import java.time.Duration;

/** Deletes the topics of a load that has ended. */
public final class OldTopics {
  private static final Duration BACKLOG_MAX = Duration.ofMinutes(2);

  private OldTopics() {}

  /** A deletion is refused while the backup is far behind. It is repeated, as its error asks. */
  public static void delete(FlotillaClient client, String topic) {
    long endNanos = System.nanoTime() + BACKLOG_MAX.toNanos();
    while (true) {
      try {
        client.admin().deleteTopic(topic);
        return;
      } catch (FlotillaClientException e) {
        if (e.reason() != ErrorReason.ERROR_REASON_BACKUP_INCOMPLETE
            || System.nanoTime() - endNanos > 0) {
          throw e;
        }
        System.out.println("  a deletion is repeated: " + e.getMessage());
      }
    }
  }
}
