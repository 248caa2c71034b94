package io.flotilla.node.broker.topic;

import com.google.common.collect.Comparators;
import io.flotilla.node.backup.Backups;
import io.flotilla.node.broker.request.RequestContext;
import io.flotilla.node.broker.request.Retrying;
import io.flotilla.node.broker.request.StatusMapper;
import io.flotilla.node.core.metadata.TopicInfo;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.router.Router;
import io.flotilla.proto.state.v1.BackupState;
import io.flotilla.proto.state.v1.Cleanup;
import io.flotilla.proto.state.v1.StoredTopicSettings;
import io.flotilla.proto.types.v1.ErrorReason;
import io.flotilla.proto.types.v1.Operation;
import io.flotilla.proto.types.v1.Resource;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.BiFunction;

/**
 * Backs topics up before a request deletes their events, so that the deletion can be undone.
 * Thread-safe; non-blocking.
 */
public record BackupFirst(Router router, Backups backups) {

  /** On a slow line, the round in progress may take 20 s. */
  private static final Duration WAIT_MAX = Duration.ofSeconds(30);

  boolean covers(TopicInfo topic) {
    return backups.runs() && topic.isBackedUp() && !topic.isRestoring();
  }

  /**
   * Completes with a time at which a restore has all present events; 0 if the topics are not backed
   * up. Fails with BACKUP_INCOMPLETE, also if the backup is stopped meanwhile.
   */
  CompletableFuture<Long> run(List<TopicInfo> topics, RequestContext context) {
    return run(
        topics,
        context,
        (ids, left) -> backups.saveTopics(ids, 0, left).thenApply(done -> backups.unixMs() + 1));
  }

  /**
   * Like {@link #run}, and closes the topics to writers first. So the backup has their very last
   * event. Completes with the id of that closing, which the deletion must name; 0 if none is backed
   * up.
   */
  CompletableFuture<Long> close(List<TopicInfo> topics, RequestContext context) {
    return run(
        topics,
        context,
        (ids, left) -> {
          long closingId = ThreadLocalRandom.current().nextLong(1, Long.MAX_VALUE);
          return backups.saveTopics(ids, closingId, left).thenApply(done -> closingId);
        });
  }

  private CompletableFuture<Long> run(
      List<TopicInfo> topics,
      RequestContext context,
      BiFunction<List<Integer>, Duration, CompletableFuture<Long>> attempt) {
    List<Integer> ids =
        topics.stream().filter(this::covers).map(TopicInfo::topicId).distinct().toList();
    if (ids.isEmpty()) {
      return CompletableFuture.completedFuture(0L);
    }
    Duration max = Comparators.min(WAIT_MAX, context.left().multipliedBy(3).dividedBy(4));
    RequestContext waiting = RequestContext.of(context.caller(), max, context.account());
    return new Retrying(waiting, true)
        .run(() -> attempt.apply(ids, waiting.left()))
        .handleAsync(
            (result, fault) -> {
              if (fault == null) {
                return result;
              }
              FlotillaException why = StatusMapper.rejection(fault);
              // Not every user may know the bucket, or the other topics.
              boolean told =
                  context.caller().may(Operation.OPERATION_DESCRIBE, Resource.RESOURCE_CLUSTER, "");
              throw new FlotillaException(
                  ErrorReason.ERROR_REASON_BACKUP_INCOMPLETE,
                  ("nothing was changed, because the newest events could not be backed up"
                          + " first%s. To go ahead without them, use --skip-backup")
                      .formatted(told ? " (" + why.getMessage() + ")" : ""));
            },
            context.account());
  }

  /** Until when events that are deleted now can be restored; 0 if they are not backed up. */
  long restorableUntil(TopicInfo topic) {
    BackupState backup = router.image().backup();
    long until = backups.unixMs() + backup.getKeepMs();
    long shorter = Math.max(backups.nextKeepUnixMs(), backups.unixMs() + backup.getNextKeepMs());
    return !covers(topic) ? 0 : backup.getNextKeepMs() == 0 ? until : Math.min(until, shorter);
  }

  /** Whether new settings may remove events that the old ones keep. */
  static boolean removesMore(StoredTopicSettings before, StoredTopicSettings after) {
    boolean deletes = after.getCleanup() != Cleanup.CLEANUP_COMPACT;
    boolean lower =
        Long.compareUnsigned(after.getRetentionMs(), before.getRetentionMs()) < 0 // -1 = no limit
            || Long.compareUnsigned(after.getRetentionBytes(), before.getRetentionBytes()) < 0;
    boolean otherPolicy =
        after.getCleanup() != before.getCleanup() && before.getCleanup() != Cleanup.CLEANUP_BOTH;
    return !after.getRetentionPaused()
        && (before.getRetentionPaused() || otherPolicy || (deletes && lower));
  }
}
