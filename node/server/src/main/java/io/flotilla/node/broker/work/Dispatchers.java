package io.flotilla.node.broker.work;

import io.flotilla.node.broker.request.RequestContext;
import io.flotilla.node.broker.stream.AdmittedStream;
import io.flotilla.node.broker.stream.RequestStream;
import io.flotilla.node.budget.Budget;
import io.flotilla.node.config.HeapShare;
import io.flotilla.node.coordinator.GroupTime;
import io.flotilla.node.core.work.WorkChanges;
import io.flotilla.node.model.Owners;
import io.flotilla.node.partition.Partition;
import io.flotilla.proto.internal.v1.LeaseEventsRequest;
import io.flotilla.proto.internal.v1.LeaseEventsResponse;
import io.flotilla.proto.internal.v1.ReadFailingRequest;
import io.flotilla.proto.internal.v1.ReadFailingResponse;
import io.flotilla.proto.state.v1.OffsetState;
import io.flotilla.task.Slots;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The dispatchers of the partitions that this node leads: one for each work group that has workers
 * or leases there. Thread-safe.
 */
public final class Dispatchers {
  /** No stream pays for a dispatcher without workers, and its leases may last for a day. */
  private static final int UNATTENDED_MAX = 256;

  private record Key(Partition partition, String group) {}

  final WorkContext node;
  final GroupTime time;
  final Budget budget;
  final DispatcherMemory memory =
      new DispatcherMemory(HeapShare.WORK_KEYS.bytes(), HeapShare.WORK_EVENTS.bytes());
  final Slots unattended = new Slots(UNATTENDED_MAX);

  private final Map<Key, RunningDispatcher> running = new ConcurrentHashMap<>();

  public Dispatchers(WorkContext node, GroupTime time, Budget budget) {
    this.node = node;

    this.time = time;
    this.budget = budget;
  }

  /** Serves the stream of a worker's node. */
  public RequestStream<LeaseEventsRequest> lease(AdmittedStream<LeaseEventsResponse> stream) {
    return new LeaseCall(this, stream).begin();
  }

  /** Serves a node that lists failing events. */
  public CompletableFuture<ReadFailingResponse> read(
      ReadFailingRequest request, RequestContext context) {
    return FailingReader.read(
        node.router().led(request.getPartitionId()), request, node.settings().limits(), context);
  }

  /**
   * @param user who pays for a new dispatcher's memory and CPU time; empty without a login
   */
  RunningDispatcher of(Partition partition, String group, String user) {
    Key key = new Key(partition, group);
    return running.computeIfAbsent(
        key, any -> new RunningDispatcher(this, partition, group, user, () -> running.remove(key)));
  }

  /** Ends the leases and settles the removed events of a group that may have no worker. */
  public void cleanUp(Partition partition, String group, OffsetState row) {
    if ((row.getWork().getLeasedEvents() > 0 && unattended.mayAcquire(Owners.name(row.getOwner())))
        || WorkChanges.hasExpired(row, partition.logStartOffset())) {
      of(partition, group, "").wake();
    }
  }
}
