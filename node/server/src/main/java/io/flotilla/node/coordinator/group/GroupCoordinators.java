package io.flotilla.node.coordinator.group;

import com.google.protobuf.Message;
import io.flotilla.node.budget.Budget;
import io.flotilla.node.coordinator.CoordinatorQueue;
import io.flotilla.node.coordinator.GroupTime;
import io.flotilla.node.coordinator.RequestScheduler;
import io.flotilla.node.core.StateMachine;
import io.flotilla.node.core.group.ConsumerGroupMachine;
import io.flotilla.node.core.group.GroupImage;
import io.flotilla.node.core.log.KeyPrefix;
import io.flotilla.node.core.metadata.MetadataImage;
import io.flotilla.node.core.metadata.TopicInfo;
import io.flotilla.node.metrics.Latency;
import io.flotilla.node.model.Coordinators;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.model.PartitionId;
import io.flotilla.node.model.Time;
import io.flotilla.node.partition.Partition;
import io.flotilla.node.partition.PartitionSet;
import io.flotilla.node.store.Store;
import io.flotilla.proto.internal.v1.GroupSnapshot;
import io.flotilla.proto.internal.v1.KafkaCallRequest;
import io.flotilla.proto.internal.v1.KafkaCallResponse;
import io.flotilla.proto.internal.v1.ReadGroupsRequest;
import io.flotilla.proto.internal.v1.SessionJoin;
import io.flotilla.proto.state.v1.AppendOutcome;
import io.flotilla.proto.state.v1.ConsumerGroupCommand;
import io.flotilla.proto.state.v1.ConsumerGroupOutcome;
import io.flotilla.proto.types.v1.ErrorReason;
import io.flotilla.task.Slots;
import io.flotilla.task.TaskThread;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Runs the coordinators whose partitions of the hidden topic this node leads. Thread-safe: all work
 * runs on one thread, flotilla-coordinator, which never blocks.
 */
public final class GroupCoordinators implements AutoCloseable {

  private static final Duration CHECK_INTERVAL = Duration.ofSeconds(5);

  /** A refresh checks all topics for each consumer group, too costly to run for every new topic. */
  private static final Duration TOPICS_EVERY_MIN = Duration.ofSeconds(1);

  private static final Duration AGREE_EVERY = Duration.ofSeconds(1);
  private static final Duration FORGET_EVERY_MAX = Duration.ofMinutes(1);

  private record Hosted(long raftGroup, ConsumerGroupMachine machine) {}

  private final PartitionSet partitions;
  private final Supplier<MetadataImage> metadata;
  private final Duration retention;
  private final GroupTime time;
  private final List<GrpcCoordinator> coordinators = new ArrayList<>(); // by partition number
  private final List<KafkaCoordinator> kafka = new ArrayList<>(); // by partition number
  private final Map<PartitionId, Hosted> machines = new ConcurrentHashMap<>();
  private final List<CoordinatorQueue> queues = new ArrayList<>(); // by partition number
  private final TaskThread thread =
      new TaskThread("flotilla-coordinator", "coordinator task failed");
  private final RequestScheduler turns = new RequestScheduler(thread, Budget::threadNanos);
  private final AtomicBoolean topicsDue = new AtomicBoolean();

  /** The image of the last topic refresh, and its time. Confined to the thread. */
  private MetadataImage checkedImage = MetadataImage.EMPTY;

  private long topicsNanos = System.nanoTime() - TOPICS_EVERY_MIN.toNanos();
  private RebalanceTimes rebalanceTimes = new RebalanceTimes((duration, unit) -> {});

  /**
   * @param retention consumer groups that are unused for this long expire
   * @param time the clock for their timestamps and expiry
   */
  public GroupCoordinators(
      PartitionSet partitions,
      Supplier<MetadataImage> metadata,
      Duration retention,
      GroupTime time) {
    this.partitions = partitions;
    this.metadata = metadata;
    this.retention = retention;
    this.time = time;
    Slots joining = new Slots(KafkaHost.JOINING_BYTES_MAX);
    Slots commands = new Slots(CoordinatorQueue.WAITING_BYTES_MAX);
    for (int i = 0; i < Coordinators.COUNT; i++) {
      int number = i;
      queues.add(new CoordinatorQueue(thread, this::after, Time.SYSTEM, commands));
      coordinators.add(
          new GrpcCoordinator(
              number, () -> groups(number), this::replicate, metadata, this::after));
      var host =
          new KafkaHost(number, () -> machine(number), this::replicate, metadata, time, joining);
      kafka.add(new KafkaCoordinator(host, this::after, retention));
    }
  }

  /** Sets the histogram of how long partitions pause during a rebalance. Call before start. */
  public void measureBy(Latency pause) {
    rebalanceTimes = new RebalanceTimes(pause);
  }

  public void start() {
    repeat(AGREE_EVERY, this::rolesChanged); // A partition may open after its leader is elected.
    repeat(AGREE_EVERY, () -> time.agree(metadata.get().nodes().keySet()));
    repeat(CHECK_INTERVAL, () -> coordinators.forEach(GrpcCoordinator::refreshTopics));
    repeat(
        retention.compareTo(FORGET_EVERY_MAX) < 0 ? retention : FORGET_EVERY_MAX,
        this::forgetUnused);
  }

  private void repeat(Duration every, Runnable task) {
    thread.repeat(Duration.ZERO, every, task);
  }

  private void forgetUnused() {
    long before = time.unixMs() - retention.toMillis();
    MetadataImage now = metadata.get();
    // Nobody can commit on a standby, so the time of its groups begins with its promotion.
    if (time.isAgreed() && !now.isStandby() && now.backup().getPromotedUnixMs() < before) {
      coordinators.forEach(one -> one.forgetUnused(before));
    }
  }

  /**
   * Called when any Raft group is opened here, initially or with replaced data. Returns the
   * function with which it opens the state machines of its coordinators.
   */
  public Function<KeyPrefix, StateMachine> opening(long raftGroup, Store store) {
    machines.values().removeIf(old -> old.raftGroup == raftGroup);
    rolesChanged();
    return prefix -> {
      int number = prefix.partition().partition();
      ConsumerGroupMachine machine =
          new ConsumerGroupMachine(
              prefix.number(), store, names -> changed(number, names), queues.get(number)::measure);
      machines.put(prefix.partition(), new Hosted(raftGroup, machine));
      return machine;
    };
  }

  private Map<String, GroupImage> groups(int number) {
    ConsumerGroupMachine machine = machine(number);
    return machine == null ? Map.of() : machine.images();
  }

  private @Nullable ConsumerGroupMachine machine(int number) {
    TopicInfo topic = metadata.get().hiddenTopic();
    Hosted hosted = topic == null ? null : machines.get(topic.partition(number));
    return hosted == null ? null : hosted.machine;
  }

  /** A coordinator's partition, if this node leads it. */
  private @Nullable Partition ledPartition(int number) {
    TopicInfo topic = metadata.get().hiddenTopic();
    Partition partition = topic == null ? null : partitions.get(topic.partition(number));
    return partition != null && partition.leads() ? partition : null;
  }

  private CompletableFuture<ConsumerGroupOutcome> replicate(ConsumerGroupCommand command) {
    int number = Coordinators.of(command.getGroup());
    Function<Partition, CompletableFuture<AppendOutcome>> propose =
        led -> {
          GrpcCoordinator.requireAllowed(command, metadata.get());
          long generationMin = metadata.get().generationMin(number);
          var stamped = command.toBuilder().setGenerationMin(generationMin).build();
          return led.propose(
              led.command().setConsumerGroup(stamped).setAgreedTimeUnixMs(time.unixMs()).build(),
              "");
        };
    return queues
        .get(number)
        .submit(
            command.getOwner(),
            command.getGroup(),
            command.getSerializedSize(),
            () -> send(number, propose))
        .thenApply(outcome -> accepted(outcome.getConsumerGroup()));
  }

  private static ConsumerGroupOutcome accepted(ConsumerGroupOutcome outcome) {
    if (outcome.getError() != ErrorReason.ERROR_REASON_UNSPECIFIED) {
      throw new FlotillaException(outcome.getError(), outcome.getMessage());
    }
    return outcome;
  }

  /** Passes a request to a coordinator's partition. */
  private <T> CompletableFuture<T> send(
      int number, Function<Partition, CompletableFuture<T>> request) {
    Partition partition = ledPartition(number);
    return partition == null
        ? CompletableFuture.failedFuture(GrpcCoordinator.notLeader(number))
        : request.apply(partition);
  }

  private Runnable after(long ms, Runnable task) {
    return thread.after(Duration.ofMillis(ms), task);
  }

  /** Called when the leader of any Raft group may have changed. */
  public void rolesChanged() {
    thread.execute(() -> IntStream.range(0, Coordinators.COUNT).forEach(this::checkRole));
  }

  private void checkRole(int number) {
    if (ledPartition(number) != null) {
      coordinators.get(number).lead();
      kafka.get(number).lead();
    } else {
      coordinators.get(number).follow();
      kafka.get(number).follow();
    }
  }

  private void changed(int number, Collection<String> names) {
    thread.execute(
        () -> {
          checkRole(number); // Its state machine may have been replaced meanwhile.
          GrpcCoordinator coordinator = coordinators.get(number);
          coordinator.changed(names);
          names.forEach(kafka.get(number)::settle);
          rebalanceTimes.update(coordinator, names);
        });
  }

  /** The current state of the consumer groups whose coordinators this node leads. */
  public List<GroupImage> led() {
    return coordinators.stream()
        .filter(GrpcCoordinator::leads)
        .flatMap(coordinator -> coordinator.groups().values().stream())
        .toList();
  }

  /** Whether a session timeout runs in this Raft group. A new leader would begin it again. */
  public boolean awaitsMember(long raftGroup) {
    return machines.entrySet().stream()
        .filter(one -> one.getValue().raftGroup == raftGroup)
        .anyMatch(one -> coordinators.get(one.getKey().partition()).awaitsMember());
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
      coordinators.forEach(GrpcCoordinator::refreshTopics);
    }
  }

  /** Opens a member's session. The link receives the session's messages. */
  public OpenSession open(SessionJoin join, MemberLink link) {
    OpenSession open = new OpenSession();
    int number = Coordinators.of(join.getGroup());
    coordinators.get(number).subscriptions.prepare(metadata.get(), join);
    thread.execute(() -> open.begin(number, join, link));
    return open;
  }

  /** Runs a consumer group command. Fails with NOT_LEADER on other nodes, or with its own error. */
  public CompletableFuture<ConsumerGroupOutcome> propose(ConsumerGroupCommand command) {
    KafkaCoordinator live = kafka.get(Coordinators.of(command.getGroup()));
    return inTurn(
        command.getOwner(),
        command,
        () ->
            replicate(command)
                .thenApply(
                    outcome -> {
                      live.applied(command);
                      return outcome;
                    }));
  }

  /** Serves a Kafka client. Completes on the coordinators' thread. */
  public CompletableFuture<KafkaCallResponse> call(KafkaCallRequest request) {
    int number = Coordinators.of(request.getGroup());
    Supplier<CompletableFuture<KafkaCallResponse>> serve =
        () -> {
          checkRole(number);
          return kafka.get(number).call(request);
        };
    if (request.hasFetch()) { // A former leader could miss the group, and all of its offsets.
      return confirmed(number, request.getOwner(), request, serve);
    }
    boolean heartbeat =
        request.hasHeartbeat()
            || request.hasSubscription()
            || (request.hasConsumerHeartbeat() && request.getGeneration() > 0);
    return turns.submit(request.getOwner(), heartbeat, request.getSerializedSize(), serve);
  }

  /** Reads consumer groups. The result includes all changes acknowledged before the call. */
  public CompletableFuture<List<GroupSnapshot>> read(ReadGroupsRequest request) {
    int number = request.getCoordinator();
    if (number < 0 || number >= Coordinators.COUNT) {
      return CompletableFuture.failedFuture(GrpcCoordinator.notLeader(number));
    }
    return confirmed(
        number,
        request.getOwner(),
        request,
        () -> CompletableFuture.completedFuture(snapshots(number, request)));
  }

  private List<GroupSnapshot> snapshots(int number, ReadGroupsRequest request) {
    long before = Budget.threadNanos();
    List<GroupSnapshot> found =
        GroupSnapshots.of(coordinators.get(number), kafka.get(number).groups(), request);
    queues.get(number).charge(request.getOwner(), Budget.threadNanos() - before);
    return found;
  }

  /** Serves a read after a majority has confirmed that this node leads the coordinator. */
  private <T> CompletableFuture<T> confirmed(
      int number, long owner, Message request, Supplier<CompletableFuture<T>> read) {
    Supplier<CompletableFuture<T>> confirm =
        () ->
            send(number, led -> led.raftLog().barrier())
                .thenCompose(done -> turns.submit(owner, false, 0, read));
    return inTurn(owner, request, () -> queues.get(number).submit(owner, "", 0, confirm));
  }

  private <T> CompletableFuture<T> inTurn(
      long owner, Message request, Supplier<CompletableFuture<T>> serve) {
    return turns.submit(owner, false, request.getSerializedSize(), serve);
  }

  static FlotillaException rejection(Throwable fault) {
    Throwable cause = FlotillaException.unwrap(fault);
    return cause instanceof FlotillaException known
        ? known
        : new FlotillaException(ErrorReason.ERROR_REASON_INTERNAL, String.valueOf(cause));
  }

  @Override
  public void close() {
    thread.execute(() -> coordinators.forEach(GrpcCoordinator::follow));
    thread.execute(() -> kafka.forEach(KafkaCoordinator::follow));
    thread.finish();
  }

  /** The handle of a member's session. Thread-safe. */
  public final class OpenSession {

    // Confined to the thread.
    private @Nullable GrpcCoordinator coordinator;
    private @Nullable Session session;

    private void begin(int number, SessionJoin join, MemberLink link) {
      checkRole(number);
      coordinator = coordinators.get(number);
      session = coordinator.open(join, link);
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
