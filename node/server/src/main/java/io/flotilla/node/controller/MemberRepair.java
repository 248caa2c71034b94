package io.flotilla.node.controller;

import io.flotilla.node.core.metadata.MetadataImage;
import io.flotilla.node.core.metadata.NodeInfo;
import io.flotilla.node.core.metadata.RaftGroupInfo;
import io.flotilla.node.model.NodeIdentity;
import io.flotilla.node.raft.RaftHost;
import io.flotilla.node.raft.Replica;
import io.flotilla.node.raft.group.RaftGroupIds;
import io.flotilla.proto.state.v1.MetadataCommand;
import io.flotilla.proto.state.v1.MetadataOutcome;
import io.flotilla.proto.state.v1.ReportMembers;
import io.flotilla.task.TaskThread;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reconfigures each Raft group that this node leads, including the metadata group, until its
 * members match the assignment in the metadata. A node that returned with a new disk, and so with
 * another incarnation, replaces its old peer in the group. After a recovery from a single copy, the
 * other members are added again. When replicas move to other nodes, the new members are added one
 * at a time. The check runs periodically, so leader changes and failed attempts do no harm. Makes
 * one change per group at a time. A leader without a majority steps down. Runs on its own thread.
 */
public final class MemberRepair implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(MemberRepair.class);
  private static final Duration CHECK_INTERVAL = Duration.ofSeconds(1);

  /** A report to the metadata leader is retried after this timeout. */
  private static final Duration RESPONSE_MAX = Duration.ofSeconds(60);

  private final RaftHost raft;
  private final Supplier<MetadataImage> image;
  private final Function<MetadataCommand, CompletableFuture<MetadataOutcome>> metadata;
  private final Map<Long, CompletableFuture<?>> underWay = new ConcurrentHashMap<>();
  private final long started = System.nanoTime();

  /** When adding each member last failed, in nanoseconds since the start. */
  private final Map<String, Long> failedAt = new ConcurrentHashMap<>();

  private final TaskThread thread =
      new TaskThread("flotilla-members", "could not check the members of Raft groups; retrying");

  /**
   * @param metadata proposes a command on the metadata leader
   */
  public MemberRepair(
      RaftHost raft,
      Supplier<MetadataImage> image,
      Function<MetadataCommand, CompletableFuture<MetadataOutcome>> metadata) {
    this.raft = raft;
    this.image = image;
    this.metadata = metadata;
  }

  public void start() {
    thread.repeat(CHECK_INTERVAL, CHECK_INTERVAL, () -> raft.groups().forEach(this::checkMembers));
  }

  private void checkMembers(long group) {
    Replica replica = raft.replica(group);
    if (replica == null || !replica.isLeaderReady()) {
      underWay.remove(group); // Raft aborts the changes that this node began as leader.
      return;
    }
    replica.stepDownWithoutMajority();
    raft.members().checkJoining(group);
    MetadataImage now = image.get();
    RaftGroupInfo info = now.group(group);
    if (underWay.containsKey(group) || (info == null && group != RaftGroupIds.METADATA)) {
      return;
    }
    List<String> members = raft.members().of(group);
    List<String> wanted = wanted(now, info);
    for (String member : members) {
      NodeInfo node = now.node(NodeIdentity.nodeIdOf(member));
      if (node != null && !node.peerId().equals(member) && wanted.contains(node.peerId())) {
        LOG.info(
            "replacing a Raft member with its node's new peer id raftGroup={} old={} new={}",
            group,
            member,
            node.peerId());
        change(group, node.peerId(), raft.members().replace(group, member, node.peerId()));
        return;
      }
    }
    long index = raft.members().index(group);
    if (index < 0 || !members.equals(raft.members().of(group))) {
      return; // A membership change is still in progress.
    }
    if (info != null && info.moves() && needsReport(now, info, members)) {
      report(group, members, index);
    } else if (!Set.copyOf(members).equals(Set.copyOf(wanted))) {
      // A founder of the cluster keeps its vote even if it has not registered yet.
      step(
          replica,
          members,
          wanted,
          members.stream()
              .filter(peer -> info == null ? isNonVoting(now, peer) : !wanted.contains(peer))
              .toList());
    }
  }

  /** The current peer ids of the desired members. A null group means the metadata group. */
  private static List<String> wanted(MetadataImage now, @Nullable RaftGroupInfo group) {
    return now.nodes().values().stream()
        .filter(node -> group == null ? !node.observer() : group.wanted().contains(node.peerId()))
        .map(NodeInfo::peerId)
        .toList();
  }

  private static boolean isNonVoting(MetadataImage now, String peer) {
    return now.removed().contains(peer) || now.isObserver(NodeIdentity.nodeIdOf(peer));
  }

  /**
   * Whether the members must be reported: the metadata lists other members, or does not yet show
   * that the move is complete.
   */
  private static boolean needsReport(MetadataImage now, RaftGroupInfo group, List<String> members) {
    Set<String> these = Set.copyOf(members);
    boolean named =
        members.stream()
            .map(peer -> now.node(NodeIdentity.nodeIdOf(peer)))
            .allMatch(node -> node != null && these.contains(node.peerId()));
    return named
        && (!these.equals(Set.copyOf(group.peers())) || these.equals(Set.copyOf(group.target())));
  }

  /**
   * Changes one member. A member is removed only while the remaining ones are in sync, so the
   * number of in-sync replicas never drops.
   *
   * @param leaving the members to remove
   */
  private void step(
      Replica replica, List<String> members, List<String> wanted, List<String> leaving) {
    long group = replica.group();
    String self = raft.peerId();
    String missing =
        wanted.stream()
            .filter(peer -> !members.contains(peer))
            .min(Comparator.comparingLong(peer -> failedAt.getOrDefault(peer, 0L)))
            .orElse("");
    String gone =
        leaving.stream()
            .filter(peer -> !peer.equals(self))
            .min(Comparator.comparing(replica::isCaughtUp)) // Remove lagging members first.
            .orElse("");
    long caughtUp = 1 + members.stream().filter(replica::isCaughtUp).count();
    boolean whole =
        members.stream()
            .filter(peer -> wanted.contains(peer) && !peer.equals(self))
            .allMatch(replica::isCaughtUp);
    // Raft adds at most as many members in one change as it keeps. A metadata voter is removed
    // immediately, without waiting for its replacement.
    boolean replaces = !missing.isEmpty() && members.size() > 2 && group != RaftGroupIds.METADATA;
    boolean adds = !missing.isEmpty() && (gone.isEmpty() || members.size() <= 2);
    if (group == RaftGroupIds.METADATA
        && leaving.contains(self)
        && gone.isEmpty()
        && caughtUp > 1) {
      var unused = replica.handOver(); // The member to be added may be down.
    } else if (!gone.isEmpty() && !adds) {
      if (!whole && replica.isCaughtUp(gone)) {
        LOG.debug("removal of a member waits until the others have caught up raftGroup={}", group);
      } else if (replaces) {
        change(group, missing, raft.members().replace(group, gone, missing));
      } else {
        change(group, gone, raft.members().remove(group, gone));
      }
    } else if (adds
        && members.size() > 1
        && 2 * caughtUp <= members.size() + 1
        && isMemberAwaited(replica, members)) {
      // If the new member failed before it serves, there would be no majority.
      LOG.debug("not adding a member: too many members are down raftGroup={}", group);
    } else if (adds) {
      change(group, missing, raft.members().add(group, missing));
    } else if (leaving.contains(self)) {
      var unused = replica.handOver(); // The next leader continues.
    }
  }

  /** Whether a member is down and may come back, because its node is not being drained. */
  private boolean isMemberAwaited(Replica replica, List<String> members) {
    MetadataImage now = image.get();
    return members.stream()
        .filter(peer -> !peer.equals(raft.peerId()) && !replica.isCaughtUp(peer))
        .map(peer -> now.node(NodeIdentity.nodeIdOf(peer)))
        .anyMatch(node -> node != null && !node.draining());
  }

  private void report(long group, List<String> members, long index) {
    ReportMembers report =
        ReportMembers.newBuilder()
            .setRaftGroup(group)
            .setIndex(index)
            .addAllPeers(members)
            .setRecoveries(raft.recoveries(group))
            .build();
    begin(
        group,
        metadata
            .apply(MetadataCommand.newBuilder().setReportMembers(report).build())
            .orTimeout(RESPONSE_MAX.toMillis(), TimeUnit.MILLISECONDS),
        fault -> LOG.debug("could not report members; retrying raftGroup={}", group, fault));
  }

  private void change(long group, String member, CompletableFuture<Void> change) {
    begin(
        group,
        change,
        fault -> {
          if (fault == null) {
            LOG.info("Raft membership changed raftGroup={} member={}", group, member);
            thread.execute(() -> checkMembers(group)); // More changes may be needed.
          } else {
            // Try another missing member next, since this one may be down.
            failedAt.put(member, System.nanoTime() - started);
            LOG.info(
                "could not change Raft membership; retrying raftGroup={} member={}: {}",
                group,
                member,
                fault.toString());
          }
        });
  }

  /**
   * Blocks other changes to the group until this one has ended. A membership change takes as long
   * as copying the data. Raft aborts it if it makes no progress.
   */
  private void begin(long group, CompletableFuture<?> what, Consumer<@Nullable Throwable> ended) {
    underWay.put(group, what);
    var unused =
        what.whenComplete(
            (done, fault) -> {
              underWay.remove(group, what);
              ended.accept(fault);
            });
  }

  @Override
  public void close() {
    thread.close();
  }
}
