package io.flotilla.node.coordinator;

import io.flotilla.node.core.ShardMachine;
import io.flotilla.node.core.log.KeyPrefix;
import io.flotilla.node.core.machine.ShardMachines;
import io.flotilla.node.core.metadata.MetadataImage;
import io.flotilla.node.core.metadata.TopicInfo;
import io.flotilla.node.model.Coordinators;
import io.flotilla.node.model.PartitionId;
import io.flotilla.node.partition.PartitionSender;
import io.flotilla.node.store.Store;
import io.flotilla.task.Slots;
import io.flotilla.task.TimedExecutor;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs a node's coordinators, which are the partitions of a hidden topic. Each has one {@link
 * Shard} of each kind, with a {@link ShardMachine} on every replica. On the leader, the shard turns
 * requests and timeouts into commands. Its state changes only when those are committed and applied.
 *
 * <p>All shards run on one thread, flotilla-coordinator, which never blocks. {@link
 * RequestScheduler} shares that thread between users, and {@link CoordinatorQueue} the threads that
 * apply commands. Thread, clocks and logs are passed in, so a simulation runs this class unchanged.
 * Thread-safe.
 */
public final class CoordinatorRuntime implements AutoCloseable {

  private static final Duration CHECK_EVERY = Duration.ofSeconds(1);

  private record Loaded<M>(long raftGroup, M machine) {}

  final TimedExecutor thread;
  final GroupTime time;
  final Supplier<MetadataImage> metadata;
  final RequestScheduler requests;
  final PartitionSender sender;
  private final Function<PartitionId, @Nullable CoordinatorLog> logs;
  private final List<ShardContext> coordinators = new ArrayList<>(); // by partition number
  private final List<ShardsOfKind<?, ?>> kinds = new ArrayList<>();

  /**
   * @param cpuNanos the CPU time of the calling thread
   * @param logs returns null for a partition that this node does not lead
   */
  public CoordinatorRuntime(
      TimedExecutor thread,
      GroupTime time,
      LongSupplier cpuNanos,
      Supplier<MetadataImage> metadata,
      Function<PartitionId, @Nullable CoordinatorLog> logs,
      PartitionSender sender) {
    this.thread = thread;
    this.time = time;
    this.metadata = metadata;
    this.logs = logs;
    this.sender = sender;
    this.requests = new RequestScheduler(thread, cpuNanos);
    Slots commands = new Slots(CoordinatorQueue.WAITING_BYTES_MAX);
    for (int number = 0; number < Coordinators.COUNT; number++) {
      var queue = new CoordinatorQueue(thread, cpuNanos, time, commands);
      coordinators.add(new ShardContext(this, number, queue));
    }
  }

  /**
   * Adds a shard to each coordinator. Call it before any Raft group opens.
   *
   * @param create gets the shard's machine, which is null until it has applied a command
   * @return the shards, by {@link Coordinators#of}
   */
  public <M extends ShardMachine, S extends Shard> List<S> add(
      ShardMachine.Kind<M> kind, BiFunction<ShardContext, Supplier<@Nullable M>, S> create) {
    ShardsOfKind<M, S> added = new ShardsOfKind<>(kind);
    for (ShardContext context : coordinators) {
      Supplier<@Nullable M> machine = () -> added.machine(context.number());
      S shard = create.apply(context, machine);
      added.shards.add(shard);
      context.shards.add(shard);
    }
    kinds.add(added);
    return List.copyOf(added.shards);
  }

  public void start() {
    thread.repeat(Duration.ZERO, CHECK_EVERY, () -> time.agree(metadata.get().nodes().keySet()));
    // A partition may open after its leader is elected.
    thread.repeat(Duration.ZERO, CHECK_EVERY, this::rolesChanged);
  }

  /** Called when any Raft group is opened here, initially or with replaced data. */
  public List<ShardMachines> opening(long raftGroup, Store store) {
    rolesChanged();
    return kinds.stream().map(kind -> kind.opening(raftGroup, store)).toList();
  }

  /** Called when the leader of any Raft group may have changed. */
  public void rolesChanged() {
    thread.execute(() -> coordinators.forEach(ShardContext::checkRole));
  }

  @Nullable CoordinatorLog log(int number) {
    TopicInfo topic = metadata.get().hiddenTopic();
    return topic == null ? null : logs.apply(topic.partition(number));
  }

  /** Ends all leaderships. The owner of the thread then lets it finish. */
  @Override
  public void close() {
    thread.execute(() -> coordinators.forEach(ShardContext::follow));
  }

  /** The shards of one kind, and the machines of those that have a replica here. */
  private final class ShardsOfKind<M extends ShardMachine, S extends Shard> {
    final ShardMachine.Kind<M> kind;
    final List<S> shards = new ArrayList<>(); // by partition number
    final Map<PartitionId, Loaded<M>> machines = new ConcurrentHashMap<>();

    ShardsOfKind(ShardMachine.Kind<M> kind) {
      this.kind = kind;
    }

    ShardMachines opening(long raftGroup, Store store) {
      machines.values().removeIf(old -> old.raftGroup == raftGroup);
      return new ShardMachines(kind, prefix -> load(raftGroup, prefix, store));
    }

    M load(long raftGroup, KeyPrefix prefix, Store store) {
      ShardContext context = coordinators.get(prefix.partition().partition());
      Consumer<Collection<String>> listener = keys -> context.execute(() -> applied(context, keys));
      M machine = kind.loader().load(prefix.number(), store, listener, context.queue::measure);
      machines.put(prefix.partition(), new Loaded<>(raftGroup, machine));
      return machine;
    }

    void applied(ShardContext context, Collection<String> keys) {
      if (context.leads()) {
        shards.get(context.number()).applied(keys);
      }
    }

    @Nullable M machine(int number) {
      TopicInfo topic = metadata.get().hiddenTopic();
      Loaded<M> loaded = topic == null ? null : machines.get(topic.partition(number));
      return loaded == null ? null : loaded.machine;
    }
  }
}
