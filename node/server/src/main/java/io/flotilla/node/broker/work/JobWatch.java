package io.flotilla.node.broker.work;

import io.flotilla.node.broker.request.Caller;
import io.flotilla.node.broker.request.RequestContext;
import io.flotilla.node.broker.request.StatusMapper;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.model.PartitionId;
import io.flotilla.node.queue.ReadyPartitions;
import io.flotilla.proto.internal.v1.LeaseServiceGrpc;
import io.flotilla.proto.internal.v1.WatchJobsRequest;
import io.flotilla.proto.internal.v1.WatchJobsResponse;
import io.flotilla.proto.state.v1.ConsumerGroupCommand;
import io.flotilla.proto.types.v1.ErrorReason;
import io.flotilla.retry.Backoff;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Learns where a group has ready jobs, over one stream to each node that leads some of its
 * partitions. After any failure it watches that partition again. Confined to the serial executor of
 * its {@link ReceiveQueue}.
 */
final class JobWatch {
  private static final Backoff PAUSE = new Backoff(10, 500);

  /** A leader that owes its first report for this long is asked again. */
  private static final Duration SILENT_MAX = Duration.ofSeconds(15);

  /** The leaders of many partitions are checked less often, but at least in this time. */
  private static final long CHECK_MS_MAX = 1_000;

  private static final class Target {
    WatchJobsRequest request;
    @Nullable Link link;
    @Nullable FlotillaException failure; // since the last report
    int failures;
    long dueMs = Long.MIN_VALUE; // when to watch it again, unless it has reported

    Target(WatchJobsRequest request) {
      this.request = request;
    }
  }

  final ReadyPartitions ready = new ReadyPartitions();
  private final LeaderRequests leaders;
  private final Caller caller;
  private final Executor serial;
  private final Runnable onChange;
  private final Map<Long, Target> targets = new LinkedHashMap<>();
  private final Set<Target> unreported = new LinkedHashSet<>();
  private final Set<Target> searching = new HashSet<>();
  private final Map<Integer, Link> links = new HashMap<>();
  private long checkMs = Long.MIN_VALUE;

  JobWatch(LeaderRequests leaders, Caller caller, Executor serial, Runnable onChange) {
    this.leaders = leaders;
    this.caller = caller;
    this.serial = serial;
    this.onChange = onChange;
  }

  /** Sets the partitions. {@link #connect} begins to watch them. */
  void retain(List<WatchJobsRequest> wanted) {
    Map<Long, Target> before = new HashMap<>(targets);
    targets.clear();
    for (WatchJobsRequest request : wanted) {
      Target known = before.get(request.getPartitionId());
      if (known != null && known.request.getGeneration() == request.getGeneration()) {
        before.remove(request.getPartitionId());
        known.request = request; // Its start may have changed.

      } else {
        known = new Target(request);
        unreported.add(known);
      }
      targets.put(request.getPartitionId(), known);
    }
    before.keySet().forEach(ready::remove);
    before.values().forEach(unreported::remove);
    before.values().forEach(searching::remove);
  }

  /** Whether every partition's ready jobs are known. */
  boolean isComplete() {
    return unreported.isEmpty() && searching.isEmpty();
  }

  /** Whether every partition has reported or failed. */
  boolean hasHeardOfAll() {
    return unreported.stream().allMatch(one -> one.failure != null);
  }

  /** Why it is not complete. */
  FlotillaException problem() {
    Target first = (unreported.isEmpty() ? searching : unreported).iterator().next();
    String silence =
        unreported.isEmpty()
            ? "its leader still reads events that wait for their keys"
            : "its leader does not respond";
    FlotillaException why = first.failure;
    if (why != null && why.reason() == ErrorReason.ERROR_REASON_GROUP_LIMIT) {
      return why;
    }
    String name =
        leaders.node().router().image().nameOf(PartitionId.of(first.request.getPartitionId()));
    return FlotillaException.notLeader(
        "this node cannot tell whether %s has jobs: %s"
            .formatted(name, why == null ? silence : why.getMessage()),
        null);
  }

  /** A former leader that hangs cannot say that it has been replaced. */
  void checkLeaders(long nowMs) {
    if (nowMs < checkMs) {
      return;
    }
    checkMs = nowMs + Math.min(CHECK_MS_MAX, 10L * targets.size());
    targets.forEach(
        (id, target) -> {
          if (target.link != null && target.link.nodeId != leaders.leaderOf(id)) {
            lost(id, FlotillaException.notLeader("its leader has changed", null));
          }
        });
  }

  /**
   * Watches the partitions that are due. That may store a start offset, so a call must be waiting.
   */
  void connect(long nowMs) {
    for (Target target : unreported) {
      if (nowMs < target.dueMs) {
        continue;
      }
      long id = target.request.getPartitionId();
      int leader = leaders.leaderOf(id);
      if (leader == 0 || target.link != null) {
        lost(id, FlotillaException.notLeader("it has no leader that responds", null));
      } else {
        target.dueMs = nowMs + SILENT_MAX.toMillis();
        target.link = links.computeIfAbsent(leader, Link::new);
        target.link.stream.onNext(target.request);
      }
    }
  }

  /** Nothing is taken from a partition until its leader has reported again. */
  void lost(long partitionId, FlotillaException why) {
    Target target = targets.get(partitionId);
    if (target != null) {
      target.link = null;
      target.failure = why;
      target.dueMs = WorkContext.nowMs() + PAUSE.afterMs(++target.failures);
      unreported.add(target);
      ready.lost(partitionId);
    }
  }

  private void received(Link from, WatchJobsResponse response) {
    Target target = targets.get(response.getPartitionId());
    if (target == null || !from.equals(target.link)) {
      return;
    }
    if (response.hasFailure()) {
      lost(response.getPartitionId(), StatusMapper.fromFailure(response.getFailure()));
      reportGeneration(target, response.getFailure().getMetadataMap().get("generation"));
    } else {
      target.failure = null;
      target.failures = 0;
      unreported.remove(target);
      var unused =
          response.getReady().getSearching() ? searching.add(target) : searching.remove(target);
      ready.report(response.getPartitionId(), from.nodeId, response.getReady());
    }
    onChange.run();
  }

  /**
   * If a partition has a higher one, either this node is behind, or the coordinator has lost some.
   */
  private void reportGeneration(Target target, @Nullable String generation) {
    if (generation != null) {
      var report = ConsumerGroupCommand.newBuilder().setGroup(target.request.getGroup());
      report.getRestoreBuilder().setGeneration(Long.parseLong(generation)).setSkipIfBehind(true);
      var unused =
          leaders
              .node()
              .groups()
              .propose(report.build(), RequestContext.of(caller, SILENT_MAX, serial));
    }
  }

  void close() {
    links.values().forEach(link -> link.stream.onCompleted());
    links.clear();
    retain(List.of());
  }

  /** The stream to one node. */
  private final class Link implements StreamObserver<WatchJobsResponse> {
    final int nodeId;
    final StreamObserver<WatchJobsRequest> stream;

    Link(int nodeId) {
      this.nodeId = nodeId;
      var stub =
          LeaseServiceGrpc.newStub(
              leaders.node().router().channels().detached(nodeId, caller.payer()));
      this.stream = RequestContext.direct(stub).watchJobs(this);
    }

    @Override
    public void onNext(WatchJobsResponse response) {
      serial.execute(() -> received(this, response));
    }

    @Override
    public void onError(Throwable thrown) {
      serial.execute(() -> ended(StatusMapper.fromPeer(thrown)));
    }

    @Override
    public void onCompleted() {
      serial.execute(() -> ended(FlotillaException.notLeader("the stream has ended", null)));
    }

    private void ended(FlotillaException why) {
      if (links.remove(nodeId, this)) {
        targets.values().stream()
            .filter(one -> equals(one.link))
            .forEach(one -> lost(one.request.getPartitionId(), why));
        onChange.run();
      }
    }
  }
}
