package io.flotilla.node.backup;

import com.google.common.collect.Lists;
import io.flotilla.node.backup.format.Waiting;
import io.flotilla.node.backup.save.GroupBackup;
import io.flotilla.node.backup.save.GroupCollector;
import io.flotilla.node.backup.save.LostSegments;
import io.flotilla.node.backup.save.SaveContext;
import io.flotilla.node.backup.save.UploadTime;
import io.flotilla.node.backup.save.Uploads;
import io.flotilla.node.core.metadata.MetadataImage;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.model.PartitionId;
import io.flotilla.proto.internal.v1.CollectGroup;
import io.flotilla.proto.internal.v1.DamagedObject;
import io.flotilla.proto.internal.v1.ForceEviction;
import io.flotilla.proto.internal.v1.GroupSaved;
import io.flotilla.proto.internal.v1.RoundStep;
import io.flotilla.proto.state.v1.BackupState;
import io.flotilla.proto.state.v1.PointGroup;
import io.flotilla.proto.types.v1.ErrorReason;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Backs up the Raft groups that this node leads, as the metadata leader directs. Thread-safe. */
final class LedGroups {

  private static final Logger LOG = LoggerFactory.getLogger(LedGroups.class);

  /** Step 2 starts no segment after this time, so that a backlog does not hold up other groups. */
  private static final Duration SEGMENTS_MAX = Duration.ofSeconds(10);

  /** Rewrites go on for this long while a round waits, or rounds in a row would starve them. */
  private static final Duration REWRITING_MAX = Duration.ofSeconds(1);

  /** A step answers after this time at the latest. Groups that have not finished are behind. */
  static final Duration SAVING_MAX = Duration.ofSeconds(60);

  /**
   * @param turn when it last had time for its uploads
   */
  private record Led(
      SaveContext context,
      LocalLeaderLog log,
      GroupBackup backup,
      ReentrantLock lock,
      AtomicLong turn) {}

  private final BackupNode node;
  private final BackupThreads threads;
  private final Uploads uploads;
  private final SecureRandom random = new SecureRandom();
  private final Map<Long, Led> led = new ConcurrentHashMap<>();
  private final AtomicLong turns = new AtomicLong();
  private final Maintenance rewrites;
  private final List<Maintenance> maintenance;

  LedGroups(BackupNode node, BackupThreads threads, Uploads uploads) {
    this.node = node;
    this.threads = threads;
    this.uploads = uploads;
    this.rewrites =
        new Maintenance(
            threads.rewrites,
            one -> locked(one, Duration.ZERO, this::rewrite, false),
            GroupBackup::awaitsRewrites);
    this.maintenance =
        List.of(
            rewrites,
            new Maintenance(threads.evictions, one -> one.backup.evictions().step(), any -> false),
            new Maintenance(threads.checks, one -> one.backup.checks().step(), any -> false));
  }

  /** Returns whether there may be more to do. */
  private boolean rewrite(Led one) {
    long end = node.time().nanos() + REWRITING_MAX.toNanos();
    boolean more = true;
    while (more && node.time().nanos() - end < 0) {
      more = one.backup.maintain();
    }
    return more;
  }

  /** What the writers of the present run share. Throws if it is another one. */
  SaveContext context(long run) {
    MetadataImage image = node.image();
    if (!image.backsUp(node.clusterId()) || image.backup().getRun() != run) {
      throw new FlotillaException(ErrorReason.ERROR_REASON_NO_BACKUP, "the backup was stopped");
    }
    return new SaveContext(
        run, node.folder(image.backup()), uploads, node.time(), random::nextLong);
  }

  /** Forgets the groups whose leadership or run has ended. */
  void forgetEnded() {
    BackupState backup = node.image().backup();
    for (Led one : List.copyOf(led.values())) {
      if (one.log.leads() && backup.getRunning() && one.context.run() == backup.getRun()) {
        one.backup.pause().expire();
      } else {
        led.remove(one.log.raftGroup(), one);
        one.backup.pause().close();
      }
    }
  }

  /** Closes the snapshots, so that the store can close. */
  void close() {
    led.values().forEach(one -> one.backup.pause().close());
  }

  private Led of(long run, long raftGroup) {
    SaveContext context = context(run);
    BackupNode.Leadership leadership = node.leadership(raftGroup);
    if (leadership == null) {
      throw FlotillaException.notLeader(
          "node " + node.router().nodeId() + " does not lead it", null);
    }
    LocalLeaderLog log = new LocalLeaderLog(node, raftGroup, leadership);
    return led.compute(
        raftGroup,
        (number, known) -> {
          if (known != null
              && known.log.leadership().equals(leadership)
              && known.context.run() == run) {
            return known;
          }
          if (known != null) {
            known.backup.pause().close();
          }
          return new Led(
              context,
              log,
              new GroupBackup(context, number, log),
              new ReentrantLock(true),
              new AtomicLong());
        });
  }

  CompletableFuture<List<GroupSaved>> noteOffsets(RoundStep step) {
    return each(
        step,
        Duration.ofMillis(step.getNotingMs()),
        () -> {},
        (one, published) -> one.backup.noteOffsets(step, published));
  }

  /** Commits pause meanwhile, so it waits for no thread and no upload. */
  List<GroupSaved> takeSnapshots(RoundStep step) {
    List<GroupSaved> results = new ArrayList<>();
    for (PointGroup group : step.getGroupsList()) {
      try {
        of(step.getRun(), group.getRaftGroup()).backup.pause().take(step);
        results.add(GroupSaved.newBuilder().setGroup(group).build());
      } catch (FlotillaException why) {
        results.add(failed(group, why));
      }
    }
    return results;
  }

  CompletableFuture<List<GroupSaved>> saveEvents(RoundStep step) {
    long end = node.time().nanos() + SEGMENTS_MAX.toNanos();
    return each(
            step,
            SAVING_MAX,
            rewrites::start, // The next round may follow as soon as the last group is done.
            (one, published) -> {
              long left = end - node.time().nanos();
              if (left > 0) {
                one.turn.set(turns.incrementAndGet());
              }
              return one.backup.saveEvents(step, new UploadTime(node.time(), left));
            })
        .whenComplete((results, fault) -> maintenance.forEach(Maintenance::start));
  }

  /** For how long rewrites, evictions or checks have had work left. */
  Duration maintenanceLag() {
    return led.isEmpty()
        ? Duration.ZERO
        : Collections.max(Lists.transform(maintenance, Maintenance::lag));
  }

  /** The groups that have waited longest go first, so that all advance on a slow line. */
  private List<PointGroup> inTurn(List<PointGroup> groups) {
    Map<Long, Long> last = new HashMap<>();
    led.forEach((number, one) -> last.put(number, one.turn.get()));
    return groups.stream()
        .sorted(Comparator.comparingLong(one -> last.getOrDefault(one.getRaftGroup(), 0L)))
        .toList();
  }

  private GroupSaved located(GroupSaved saved) {
    GroupSaved.Builder named =
        saved.toBuilder().setMessage(node.located(saved.getError(), saved.getMessage()));
    if (!saved.getEvictionProblem().isEmpty()) {
      named.setEvictionProblem(
          node.located(ErrorReason.ERROR_REASON_BUCKET_UNAVAILABLE, saved.getEvictionProblem()));
    }
    return named.build();
  }

  private CompletableFuture<List<GroupSaved>> each(
      RoundStep step,
      Duration max,
      Runnable afterEach,
      BiFunction<Led, PointGroup, GroupSaved> work) {
    List<CompletableFuture<GroupSaved>> results = new ArrayList<>();
    for (PointGroup group : inTurn(step.getGroupsList())) {
      String late =
          "it still waits for the bucket or for a majority, after " + max.toSeconds() + " s";
      GroupSaved behind =
          failed(group, new FlotillaException(ErrorReason.ERROR_REASON_DEADLINE_EXCEEDED, late));
      // A task that has timed out in the queue is skipped.
      results.add(
          CompletableFuture.supplyAsync(
                  () ->
                      locked(
                          of(step.getRun(), group.getRaftGroup()),
                          max,
                          one -> located(work.apply(one, group)),
                          behind),
                  threads.groups)
              .completeOnTimeout(behind, max.toMillis(), TimeUnit.MILLISECONDS)
              .exceptionally(fault -> failed(group, BackupPeers.rejection(fault))));
    }

    results.forEach(
        one -> {
          var unused = one.thenRun(afterEach);
        });
    return CompletableFuture.allOf(results.toArray(CompletableFuture<?>[]::new))
        .thenApply(done -> results.stream().map(CompletableFuture::join).toList());
  }

  private static <T> T locked(Led one, Duration max, Function<Led, T> work, T busy) {
    try {
      if (!one.lock.tryLock(max.toMillis(), TimeUnit.MILLISECONDS)) {
        return busy;
      }
    } catch (InterruptedException e) {
      throw Waiting.interrupted();
    }
    try {
      return work.apply(one);
    } finally {
      one.lock.unlock();
    }
  }

  static GroupSaved failed(PointGroup group, FlotillaException why) {
    return GroupSaved.newBuilder()
        .setGroup(PointGroup.newBuilder().setRaftGroup(group.getRaftGroup()))
        .setError(why.reason())
        .setMessage(String.valueOf(why.getMessage()))
        .build();
  }

  /** Runs steps of all groups in turn, on one thread, while any has more to do. */
  private final class Maintenance {
    private final Executor thread;
    private final Predicate<Led> step;
    private final Predicate<GroupBackup> postponed;
    private final AtomicBoolean running = new AtomicBoolean();
    private volatile boolean unfinished;
    private volatile long beganNanos;

    /**
     * @param postponed whether a group has work that its step could not do now
     */
    Maintenance(Executor thread, Predicate<Led> step, Predicate<GroupBackup> postponed) {
      this.postponed = postponed;
      this.thread = thread;
      this.step = step;
    }

    Duration lag() {
      return Duration.ofNanos(running.get() || unfinished ? node.time().nanos() - beganNanos : 0);
    }

    void start() {
      if (!running.get() && !unfinished) {
        beganNanos = node.time().nanos();
      }
      if (running.compareAndSet(false, true)) {
        thread.execute(this::run);
      }
    }

    private void run() {
      try {
        unfinished = false;
        List<Led> busy = new ArrayList<>();
        long allNanos = node.time().nanos();
        do {
          // A group that is always busy must not keep the others out.
          if (node.time().nanos() - allNanos >= 0) {
            busy = new ArrayList<>(led.values());
            allNanos = node.time().nanos() + SEGMENTS_MAX.toNanos();
          }
          busy.removeIf(one -> !attempt(one));
        } while (!busy.isEmpty());
        if (led.values().stream().map(Led::backup).anyMatch(postponed)) {
          unfinished = true;
        }
      } finally {
        running.set(false);
      }
    }

    private boolean attempt(Led one) {
      try {
        return one.equals(led.get(one.log.raftGroup())) && step.test(one);
      } catch (
          RuntimeException e) { // The rounds report faults of the bucket and of the Raft group.
        LOG.debug(
            "rewrite, eviction or check failed; retrying raftGroup={}",
            one.log.raftGroup(),
            BackupPeers.rejection(e));
        unfinished = true;
        return false;
      }
    }
  }

  CompletableFuture<Void> collect(CollectGroup task) {
    return CompletableFuture.runAsync(
        () -> {
          Led one = of(task.getRun(), task.getOldest().getRaftGroup());
          new GroupCollector(one.context.folder(), threads.readers)
              .run(task.getOldest(), one.log, one.backup.checks());
        },
        threads.collections);
  }

  CompletableFuture<Long> force(ForceEviction task) {
    return CompletableFuture.supplyAsync(
        () ->
            of(node.image().backup().getRun(), task.getRaftGroup())
                .backup
                .evictions()
                .force(task.getTopicId()),
        threads.forcedEvictions);
  }

  void damaged(DamagedObject object) {
    LostSegments lost = of(node.image().backup().getRun(), object.getRaftGroup()).backup.lost();
    if (object.hasSegment()) {
      lost.add(PartitionId.of(object.getPartitionId()), object.getSegment());
    } else {
      lost.addManifest(object.getWhat());
    }
  }
}
