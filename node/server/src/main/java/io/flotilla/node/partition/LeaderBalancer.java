package io.flotilla.node.partition;

import io.flotilla.node.core.metadata.MetadataImage;
import io.flotilla.node.core.metadata.RaftGroupInfo;
import io.flotilla.node.model.IdentityCheck;
import io.flotilla.node.model.Time;
import io.flotilla.node.raft.RaftHost;
import io.flotilla.node.raft.Replica;
import io.flotilla.node.raft.group.NodeConditions;
import io.flotilla.node.raft.group.RaftGroupIds;
import io.flotilla.task.TaskThread;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongPredicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Preferred-leader election: transfers this node's leaderships to their preferred nodes, so that
 * leaders stay evenly spread. It uses hysteresis: the preferred node must have been healthy and
 * caught up for a while ({@link TransferDelay}), and a rejected transfer is not retried soon.
 * (Ratis's own mechanism, peer priorities, has no hysteresis.) A node that was explicitly requested
 * as leader, and has not led since, only has to be caught up. A degraded node gets no leadership,
 * and gives up its own ({@link LeaderEviction}). Runs on one thread.
 */
public final class LeaderBalancer implements AutoCloseable {

  private static final Duration CHECK_INTERVAL = Duration.ofMillis(500);

  /**
   * A group with so few entries has served no client, so its preferred leader takes over without a
   * delay.
   */
  private static final long YOUNG_ENTRIES = 3;

  private static final int TRANSFERS_PER_CHECK_MAX = 8;

  /** A follower that is silent for longer is down. The longest heartbeat interval is 4 s. */
  private static final long REPLAY_SILENCE_MS_MAX = 5_000;

  /** The time for producers to learn the new leader from the old one, and to send their backlog. */
  private static final long SETTLE_MS = 400;

  private final String peerId;
  private final PartitionSet partitions;
  private final Supplier<MetadataImage> image;
  private final Time time;
  private final Duration hold;
  private final NodeConditions conditions;
  private final LeaderEviction eviction;

  /** By group, while its preferred node is caught up. Confined to the thread. */
  private final Map<Long, TransferDelay> delays = new HashMap<>();

  /** Confined to the thread. */
  private final LeaderTransfers requested = new LeaderTransfers();

  /** Group → when its preferred node was last seen to lead. Confined to the thread. */
  private final Map<Long, Long> preferredLedNanos = new HashMap<>();

  /** Group → its applied index at the last check. Confined to the thread. */
  private Map<Long, Long> applied = Map.of();

  /** The same at the check before that. */
  private volatile Map<Long, Long> appliedBefore = Map.of();

  private LongPredicate postponed = group -> false;

  private final TaskThread thread =
      new TaskThread("flotilla-balance", "balancing leaders failed; retrying");

  public LeaderBalancer(
      RaftHost raft,
      PartitionSet partitions,
      Supplier<MetadataImage> image,
      Time time,
      Duration hold) {
    this.peerId = raft.peerId();
    this.conditions = raft.conditions();
    this.eviction = new LeaderEviction(peerId, conditions, time);
    this.partitions = partitions;
    this.image = image;
    this.time = time;
    this.hold = hold;
  }

  /** Names the groups in which a consumer's session timeout runs. Call before start. */
  public void postponeWhile(LongPredicate badMoment) {
    postponed = badMoment;
  }

  public void start() {
    thread.repeat(CHECK_INTERVAL, CHECK_INTERVAL, this::checkLeaders);
    thread.repeat(CHECK_INTERVAL, CHECK_INTERVAL.dividedBy(2), this::checkHealth);
  }

  /** Readers that wait on a stale replica are woken, so that they move to the leader. */
  private void checkHealth() {
    List<Replica> replicas = partitions.groups();
    eviction.check(replicas, image.get().nodes().size());
    Set<Replica> stale = replicas.stream().filter(Replica::isStale).collect(Collectors.toSet());
    if (!stale.isEmpty()) {
      partitions.partitions().stream()
          .filter(partition -> stale.contains(partition.replica()))
          .forEach(partition -> partition.highWatermark.wakeAll());
    }
  }

  private void checkLeaders() {
    int transfers = 0;
    List<Replica> replicas = partitions.groups();
    appliedBefore = applied;
    applied =
        replicas.stream()
            .collect(Collectors.toMap(Replica::group, one -> one.status().appliedIndex()));
    Set<Long> here = applied.keySet();
    delays.keySet().retainAll(here);
    requested.retain(here);
    preferredLedNanos.keySet().retainAll(here);
    MetadataImage now = image.get();
    for (Replica replica : replicas) {
      RaftGroupInfo group = now.groups().get(replica.group());
      if (group != null && replica.status().leaderPeer().equals(group.peers().get(0))) {
        preferredLedNanos.put(replica.group(), time.nanos());
      }
      if (group == null
          || !replica.isLeaderReady()
          || eviction.hasBegun(replica)
          || group.moves()
          || group.peers().get(0).equals(peerId)) {
        delays.remove(replica.group());
        continue;
      }
      String preferred = group.peers().get(0);
      if (!replica.isCaughtUp(preferred) || replica.health().unfitness(preferred) > 0) {
        delays.remove(replica.group());
        continue;
      }
      TransferDelay delay =
          delays.computeIfAbsent(replica.group(), g -> new TransferDelay(hold, time.nanos()));
      boolean young = replica.status().appliedIndex() <= YOUNG_ENTRIES;
      boolean complete =
          replica.followers().stream().allMatch(one -> replica.isCaughtUp(one.peer()));
      boolean held = delay.check(complete, postponed.test(replica.group()), time.nanos());
      // A node that replays other groups would take long to begin leading this one.
      boolean busy = servesReplay(replica) || conditions.of(preferred).getStarting();
      boolean due = (young || (held && !busy)) && !hasJustLed(replica.group());
      long term = replica.status().term();
      boolean wanted = group.leaderWanted() && requested.isNew(replica.group(), preferred, term);
      if ((due || wanted) && transfers++ < TRANSFERS_PER_CHECK_MAX) {
        // Restart the delay, so that a rejected transfer is not retried immediately.
        delays.remove(replica.group());
        requested.add(replica.group(), preferred, term);
        var unused = eviction.transfer(replica, preferred);
      }
    }
  }

  /**
   * The preferred node may have handed over as degraded, and its report may still be on its way.
   */
  private boolean hasJustLed(long group) {
    Long led = preferredLedNanos.get(group);
    return led != null && time.nanos() - led < IdentityCheck.EXPIRY.toNanos();
  }

  /**
   * Whether a follower is catching up. The preferred node may have just started with a short log.
   * Under it, that follower would have to be rebuilt.
   */
  private static boolean servesReplay(Replica replica) {
    return replica.followers().stream()
        .anyMatch(
            one ->
                one.heardMs() < REPLAY_SILENCE_MS_MAX
                    && one.behindEntries() > replica.behindEntriesMax());
  }

  /**
   * Transfers each leadership of this node to another caught-up replica, for shutdown. Waits no
   * longer than the limit. Concurrent elections slow each other down. So idle groups move first,
   * all at once. Busy groups follow one at a time, as far as the limit allows.
   */
  public void handOver(Duration limit) {
    close();
    long end = time.nanos() + limit.toNanos();
    List<Replica> busy = partitions.groups().stream().filter(this::isBusyLeader).toList();
    CompletableFuture<?> all =
        CompletableFuture.allOf(
            partitions.groups().stream()
                .filter(replica -> !busy.contains(replica))
                .map(Replica::handOver)
                .toArray(CompletableFuture<?>[]::new));
    long third = limit.toNanos() / 3;
    await(all.thenCompose(done -> settle(!busy.isEmpty())), third);
    long forBusy = end - third - time.nanos();
    for (Replica replica : busy) {
      CompletableFuture<?> transfer = replica.handOver().thenCompose(LeaderBalancer::settle);
      all = CompletableFuture.allOf(all, transfer);
      await(transfer, forBusy / busy.size());
    }
    await(all, end - time.nanos());
  }

  /** Whether this replica leads partitions that were written to in about the last second. */
  private boolean isBusyLeader(Replica replica) {
    return replica.group() != RaftGroupIds.METADATA
        && replica.isLeader()
        && replica.status().appliedIndex() > appliedBefore.getOrDefault(replica.group(), 0L);
  }

  private static CompletableFuture<Boolean> settle(boolean transferred) {
    return new CompletableFuture<Boolean>()
        .completeOnTimeout(transferred, transferred ? SETTLE_MS : 0, TimeUnit.MILLISECONDS);
  }

  private static void await(CompletableFuture<?> transfer, long nanosMax) {
    transfer.thenRun(() -> {}).completeOnTimeout(null, nanosMax, TimeUnit.NANOSECONDS).join();
  }

  @Override
  public void close() {
    thread.close();
    eviction.close();
  }
}
