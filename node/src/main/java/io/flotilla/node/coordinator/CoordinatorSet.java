package io.flotilla.node.coordinator;

import com.google.protobuf.ByteString;
import io.flotilla.node.core.group.ConsumerGroupMachine;
import io.flotilla.node.core.group.GroupImage;
import io.flotilla.node.core.metadata.MetadataImage;
import io.flotilla.node.metrics.Latency;
import io.flotilla.node.model.Coordinators;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.raft.RaftHost;
import io.flotilla.node.raft.Replica;
import io.flotilla.proto.internal.v1.GroupSnapshot;
import io.flotilla.proto.internal.v1.ReadGroupsRequest;
import io.flotilla.proto.internal.v1.SessionJoin;
import io.flotilla.proto.state.v1.ConsumerGroupCommand;
import io.flotilla.proto.state.v1.ConsumerGroupOutcome;
import io.flotilla.proto.types.v1.ErrorReason;
import io.flotilla.work.TaskThread;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The coordinators on this node. Thread-safe: all work runs on one thread, flotilla-coordinator,
 * which never blocks.
 */
public final class CoordinatorSet implements AutoCloseable {

  private static final Duration CHECK_INTERVAL = Duration.ofSeconds(5);

  /** A refresh checks all topics for each consumer group, too costly to run for every new topic. */
  private static final Duration TOPICS_EVERY_MIN = Duration.ofSeconds(1);

  private static final Duration AGREE_EVERY = Duration.ofSeconds(1);
  private static final Duration FORGET_EVERY_MAX = Duration.ofMinutes(1);

  private final RaftHost raft;
  private final Supplier<MetadataImage> metadata;
  private final Duration retention;
  private final GroupTime time;
  private final Map<Long, Coordinator> coordinators = new ConcurrentHashMap<>();
  private final TaskThread thread =
      new TaskThread("flotilla-coordinator", "coordinator task failed");
  private final AtomicBoolean topicsDue = new AtomicBoolean();

  /** The image of the last topic refresh, and its time. Confined to the thread. */
  private MetadataImage checkedImage = MetadataImage.EMPTY;

  private long topicsNanos = System.nanoTime() - TOPICS_EVERY_MIN.toNanos();
  private RebalanceTimes rebalanceTimes = new RebalanceTimes((duration, unit) -> {});

  /**
   * @param retention consumer groups that are unused for this long expire
   * @param time the clock for their timestamps and expiry
   */
  public CoordinatorSet(
      RaftHost raft, Supplier<MetadataImage> metadata, Duration retention, GroupTime time) {
    this.raft = raft;
    this.metadata = metadata;
    this.retention = retention;
    this.time = time;
  }

  /** Sets the histogram of how long partitions pause during a rebalance. Call before start. */
  public void measureBy(Latency pause) {
    rebalanceTimes = new RebalanceTimes(pause);
  }

  public void start() {
    // Check roles again, for groups that got their leader before Raft had finished starting.
    thread.execute(() -> coordinators.forEach(this::roleChanged));
    repeat(AGREE_EVERY, () -> time.agree(metadata.get().nodes().keySet()));
    repeat(CHECK_INTERVAL, () -> coordinators.values().forEach(Coordinator::refreshTopics));
    repeat(
        retention.compareTo(FORGET_EVERY_MAX) < 0 ? retention : FORGET_EVERY_MAX,
        this::forgetUnused);
  }

  private void repeat(Duration every, Runnable task) {
    thread.repeat(Duration.ZERO, every, task);
  }

  private void forgetUnused() {
    if (time.isAgreed()) {
      long before = time.unixMs() - retention.toMillis();
      coordinators.values().forEach(one -> one.forgetUnused(before));
    }
  }

  /** Called when a coordinator's Raft group is opened here, initially or with replaced data. */
  public void opened(long group, ConsumerGroupMachine machine) {
    thread.execute(
        () -> {
          Coordinator before = coordinators.get(group);
          if (before != null) {
            before.follow();
          }
          CommandQueue queue = new CommandQueue(entry -> replicate(group, entry), time, thread);
          Coordinator opened = new Coordinator(group, machine, queue, metadata, this::after);
          coordinators.put(group, opened);
          roleChanged(group, opened);
        });
  }

  private CompletableFuture<ByteString> replicate(long group, ByteString entry) {
    Replica open = raft.replica(group);
    return open == null
        ? CompletableFuture.failedFuture(
            FlotillaException.notLeader("the coordinator is not open here", null))
        : open.propose(entry);
  }

  private Runnable after(long ms, Runnable task) {
    return thread.after(Duration.ofMillis(ms), task);
  }

  /** Called when the leader of any Raft group may have changed. */
  public void rolesChanged(long group) {
    if (Coordinators.isCoordinator(group)) {
      thread.execute(
          () -> {
            Coordinator coordinator = coordinators.get(group);
            if (coordinator != null) {
              roleChanged(group, coordinator);
            }
          });
    }
  }

  private void roleChanged(long group, Coordinator coordinator) {
    Replica replica = raft.replica(group);
    if (replica != null && replica.isLeaderReady()) {
      coordinator.lead();
    } else {
      coordinator.follow();
    }
  }

  /** Called when consumer groups of a coordinator have changed. */
  public void changed(long group, Collection<String> names) {
    thread.execute(
        () -> {
          Coordinator coordinator = coordinators.get(group);
          if (coordinator != null) {
            coordinator.changed(names);
            rebalanceTimes.update(coordinator, names);
          }
        });
  }

  /** The current state of the consumer groups whose coordinators this node leads. */
  public List<GroupImage> led() {
    return coordinators.values().stream()
        .filter(Coordinator::leads)
        .flatMap(coordinator -> coordinator.groups().values().stream())
        .toList();
  }

  /** Called when the metadata has changed, since topics may have been created or deleted. */
  public void metadataChanged() {
    if (topicsDue.compareAndSet(false, true)) {
      thread.execute(this::checkTopics);
    }
  }

  private void checkTopics() {
    long waitMs = (topicsNanos + TOPICS_EVERY_MIN.toNanos() - System.nanoTime()) / 1_000_000;
    if (waitMs > 0) {
      after(waitMs, this::checkTopics);
      return;
    }
    topicsDue.set(false);
    MetadataImage now = metadata.get();
    if (!now.sharesTopics(checkedImage)) {
      checkedImage = now;
      topicsNanos = System.nanoTime();
      coordinators.values().forEach(Coordinator::refreshTopics);
    }
  }

  /** Opens a member's session. The link receives the session's messages. */
  public OpenSession open(SessionJoin join, MemberLink link) {
    OpenSession open = new OpenSession();
    thread.execute(() -> open.begin(of(join.getGroup()), join, link));
    return open;
  }

  private @Nullable Coordinator of(String consumerGroup) {
    return coordinators.get(Coordinators.of(consumerGroup));
  }

  /** Runs a consumer group command. Fails with NOT_LEADER on other nodes, or with its own error. */
  public CompletableFuture<ConsumerGroupOutcome> propose(ConsumerGroupCommand command) {
    return on(
        Coordinators.of(command.getGroup()), coordinator -> coordinator.queue().propose(command));
  }

  /** Reads consumer groups. The result includes all changes acknowledged before the call. */
  public CompletableFuture<List<GroupSnapshot>> read(ReadGroupsRequest request) {
    return on(
        request.getCoordinator(),
        led -> led.queue().barrier().thenApply(done -> GroupSnapshots.of(led, request)));
  }

  private <T> CompletableFuture<T> on(
      long group, Function<Coordinator, CompletableFuture<T>> action) {
    CompletableFuture<T> result = new CompletableFuture<>();
    thread.execute(
        () -> {
          Coordinator coordinator = coordinators.get(group);
          CompletableFuture<T> answer =
              coordinator == null
                  ? CompletableFuture.failedFuture(
                      FlotillaException.notLeader("coordinator " + group + " is not here", null))
                  : action.apply(coordinator);
          var unused =
              answer.whenComplete(
                  (value, fault) -> {
                    if (fault == null) {
                      result.complete(value);
                    } else {
                      result.completeExceptionally(refusal(fault));
                    }
                  });
        });
    return result;
  }

  static FlotillaException refusal(Throwable fault) {
    Throwable cause = FlotillaException.unwrap(fault);
    return cause instanceof FlotillaException known
        ? known
        : new FlotillaException(ErrorReason.ERROR_REASON_INTERNAL, String.valueOf(cause));
  }

  @Override
  public void close() {
    thread.execute(() -> coordinators.values().forEach(Coordinator::follow));
    thread.finish();
  }

  /** The handle of a member's session. Thread-safe. */
  public final class OpenSession {

    // Confined to the thread.
    private @Nullable Coordinator coordinator;
    private @Nullable Session session;

    private void begin(@Nullable Coordinator here, SessionJoin join, MemberLink link) {
      if (here == null) {
        link.end(FlotillaException.notLeader("the group's coordinator is not here", null));
      } else {
        coordinator = here;
        session = here.open(join, link);
      }
    }

    /** Reports that the member has released partitions. Each id is a model.PartitionId. */
    public void release(List<Long> partitionIds) {
      thread.execute(
          () -> {
            if (coordinator != null && session != null && !session.over()) {
              coordinator.release(session, partitionIds);
            }
          });
    }

    /** Removes the member permanently. Its link is ended once the group has removed it. */
    public void leave() {
      thread.execute(
          () -> {
            if (coordinator != null && session != null) {
              coordinator.leave(session);
            }
          });
    }

    /** Called when the member's stream has ended. */
    public void close() {
      thread.execute(
          () -> {
            if (coordinator != null && session != null) {
              coordinator.closed(session);
            }
          });
    }
  }
}
