package io.flotilla.node.broker.work;

import static java.util.Objects.requireNonNull;

import io.flotilla.node.broker.member.MemberSession;
import io.flotilla.node.broker.request.RequestContext;
import io.flotilla.node.broker.request.StatusMapper;
import io.flotilla.node.broker.stream.CallThreads;
import io.flotilla.node.broker.stream.CallThreads.Alarm;
import io.flotilla.node.core.group.TopicPattern;
import io.flotilla.node.core.metadata.TopicInfo;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.model.PartitionId;
import io.flotilla.node.queue.Hashes;
import io.flotilla.node.queue.WorkerWindow;
import io.flotilla.proto.internal.v1.Attach;
import io.flotilla.proto.internal.v1.LeaseEventsRequest;
import io.flotilla.proto.internal.v1.LeaseEventsResponse;
import io.flotilla.proto.internal.v1.LeaseServiceGrpc;
import io.flotilla.proto.internal.v1.SessionAssignment;
import io.flotilla.proto.internal.v1.SessionJoined;
import io.flotilla.proto.internal.v1.SessionPartition;
import io.flotilla.proto.state.v1.ConsumerGroupCommand;
import io.flotilla.proto.types.v1.ErrorReason;
import io.flotilla.proto.types.v1.Operation;
import io.flotilla.proto.types.v1.Position;
import io.flotilla.proto.types.v1.Resource;
import io.flotilla.proto.v1.JoinWork;
import io.flotilla.retry.Backoff;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a worker attached to the leaders of its partitions, over one stream to each leading node.
 * After any failure it attaches the partition again, in a new epoch. Confined to the worker's
 * serial executor.
 */
final class LeaderLinks {
  private static final Logger LOG = LoggerFactory.getLogger(LeaderLinks.class);
  private static final Backoff PAUSE = new Backoff(10, 250);
  private static final long CHECK_MS = 250;

  /** A leader that owes a response for this long, or cannot be reached, is given up. */
  private static final long SILENT_MS_MAX = 10_000;

  /** The estimated heap of a partition, here and in the window. */
  private static final long PARTITION_BYTES = 2 << 10;

  private static final class Target {
    final PartitionId id;
    final TopicInfo topic;
    final Position start;
    @Nullable Link link;
    long epoch;
    int failures; // in a row
    boolean wasAttached;

    Target(PartitionId id, TopicInfo topic, Position start) {
      this.id = id;
      this.topic = topic;
      this.start = start;
    }
  }

  private final WorkContext node;
  private final JoinWork join;
  private final WorkerWindow window;
  private final RequestContext context;
  private final Executor serial;
  private final Runnable onChange;
  private final Consumer<String> onCutOff;
  private final Attach.Builder attach;
  private final Map<Long, Target> targets = new LinkedHashMap<>();
  private final Map<Integer, Link> links = new HashMap<>();
  private @Nullable SessionAssignment assignment;
  private List<Object> assignedWith = List.of();
  private Alarm check = () -> {};
  private boolean closed;

  /**
   * @param onChange called after the window has changed
   * @param onCutOff called with a message if the worker has leases that this node cannot reach
   */
  LeaderLinks(
      WorkContext node,
      JoinWork join,
      WorkerWindow window,
      RequestContext context,
      Executor serial,
      Runnable onChange,
      Consumer<String> onCutOff) {
    this.node = node;
    this.join = join;
    this.window = window;
    this.context = context;
    this.serial = serial;
    this.onChange = onChange;
    this.onCutOff = onCutOff;
    this.attach =
        Attach.newBuilder()
            .setGroup(join.getGroup())
            .setUnordered(join.getUnordered())
            .setOwner(context.caller().owner())
            .setPolicy(WorkChecks.policy(join));
  }

  static long nowMs() {
    return Math.floorDiv(System.nanoTime(), 1_000_000);
  }

  void joined(SessionJoined as) {
    attach.setMember(Hashes.member(as.getMemberId())).setBornGeneration(as.getBornGeneration());
  }

  /** Takes the topics of the whole group. The worker gets those that it names and may read. */
  void assigned(SessionAssignment topics) {
    assignment = topics;
    assignedWith = List.of();
    attach.setGeneration(topics.getGeneration());
    check();
  }

  boolean has(long partitionId) {
    return targets.containsKey(partitionId);
  }

  TopicInfo topic(long partitionId) {
    return requireNonNull(targets.get(partitionId)).topic;
  }

  /** Whether the group has a committed offset in each partition. */
  boolean areAttached() {
    return targets.values().stream().allMatch(target -> target.wasAttached);
  }

  private void check() {
    check.cancel();
    if (closed || assignment == null) {
      return;
    }
    check = CallThreads.after(CHECK_MS, serial, this::check);
    List<Object> now = List.of(node.router().image().revision(), context.caller().rights());
    if (!now.equals(assignedWith) && context.caller().holds()) { // Otherwise the stream ends.
      assignedWith = now;
      choose(assignment);
    }
    long nowMs = nowMs();
    for (Target target : targets.values()) {
      long id = target.id.toLong();
      if (target.link != null
          && (target.link.nodeId != leaderOf(target)
              || window.silentMs(id, nowMs) > SILENT_MS_MAX)) {
        lost(target, "it has another leader, or its leader does not respond");
      }
      if (window.cutOffMs(id, nowMs) > SILENT_MS_MAX) {
        onCutOff.accept(
            "this node cannot reach the leader of "
                + node.router().image().nameOf(target.id)
                + ": resume on another node");
      }
    }
  }

  private void choose(SessionAssignment topics) {
    Map<Long, Target> before = new HashMap<>(targets);
    List<Target> added = new ArrayList<>();
    for (SessionPartition one : topics.getPartitionsList()) {
      TopicInfo topic = node.router().image().topic(PartitionId.of(one.getPartitionId()).topicId());
      int count = topic == null || !isWanted(topic.name()) ? 0 : one.getPartitionCount();
      for (int i = 0; topic != null && i < count; i++) {
        PartitionId id = new PartitionId(topic.topicId(), i);
        if (before.remove(id.toLong()) == null) {
          added.add(
              new Target(
                  id,
                  topic,
                  MemberSession.start(
                      WorkChecks.asMember(join).getStart(),
                      i >= one.getFirstDiscovered(),
                      one.getSinceUnixMs())));
        }
      }
    }
    before.values().forEach(this::detach);
    targets.keySet().removeAll(before.keySet());
    context.account().release(before.size() * PARTITION_BYTES);
    context.account().reserve(added.size() * PARTITION_BYTES);
    added.forEach(target -> targets.put(target.id.toLong(), target));
    window.retain(targets.keySet(), nowMs());
    added.forEach(this::attach);
    onChange.run();
  }

  /** If a permission that was required is revoked, the stream ends. */
  private boolean isWanted(String topic) {
    boolean wanted =
        join.getTopicsList().stream().anyMatch(one -> new TopicPattern(one).matches(topic))
            && context.caller().may(Operation.OPERATION_READ, Resource.RESOURCE_TOPIC, topic);
    try {
      if (wanted) {
        context.caller().require(Operation.OPERATION_READ, Resource.RESOURCE_TOPIC, topic);
      }
      return wanted;
    } catch (FlotillaException denied) {
      return false; // The audit log has the reason.
    }
  }

  private int leaderOf(Target target) {
    return node.router().leaderOf(target.id).nodeId(node.router().nodeId());
  }

  private void attach(Target target) {
    if (closed || target.link != null || !target.equals(targets.get(target.id.toLong()))) {
      return;
    }
    int leader = leaderOf(target);
    if (leader == 0) {
      lost(target, "it has no leader");
      return;
    }
    target.link = links.computeIfAbsent(leader, Link::new);
    target.epoch =
        window.attach(target.id.toLong(), attach.clone().setStart(target.start), nowMs());
  }

  void send(LeaseEventsRequest request) {
    requireNonNull(requireNonNull(targets.get(request.getPartitionId())).link)
        .stream
        .onNext(request);
  }

  private void detach(Target target) {
    Link link = target.link;
    if (link != null && link.equals(links.get(link.nodeId))) {
      var last = LeaseEventsRequest.newBuilder().setPartitionId(target.id.toLong());
      link.stream.onNext(last.setEpoch(target.epoch).setDetach(true).build());
    }
    target.link = null;
    window.detach(target.id.toLong(), nowMs());
  }

  private void lost(Target target, String why) {
    LOG.debug("attaching again consumerGroup={} partition={}: {}", join.getGroup(), target.id, why);
    detach(target);
    CallThreads.after(PAUSE.afterMs(++target.failures), serial, () -> attach(target));
    onChange.run();
  }

  private void received(LeaseEventsResponse response) {
    Target target = targets.get(response.getPartitionId());
    if (target == null || target.link == null || target.epoch != response.getEpoch()) {
      return;
    }
    if (response.hasFailure()) {
      failed(target, StatusMapper.fromFailure(response.getFailure()));
      return;
    }
    target.failures = 0;
    target.wasAttached = true;
    window.receive(response, nowMs());
    onChange.run();
  }

  private void failed(Target target, FlotillaException why) {
    if (why.reason() == ErrorReason.ERROR_REASON_MEMBER_FENCED
        || why.reason() == ErrorReason.ERROR_REASON_GROUP_LIMIT) {
      String generation = why.metadata().get("generation");
      if (generation == null) {
        throw why;
      }
      // Either this worker is no member any more, or the coordinator has lost generations.
      var report = ConsumerGroupCommand.newBuilder().setGroup(join.getGroup());
      report.getRestoreBuilder().setGeneration(Long.parseLong(generation)).setSkipIfBehind(true);
      var unused =
          node.groups().propose(report.build(), context.asking(Duration.ofMillis(SILENT_MS_MAX)));
    }
    lost(target, String.valueOf(why.getMessage()));
  }

  void close() {
    closed = true;
    check.cancel();
    links.values().forEach(link -> link.stream.onCompleted());
    links.clear();
  }

  /** The stream to one node. */
  private final class Link implements StreamObserver<LeaseEventsResponse> {
    final int nodeId;
    final StreamObserver<LeaseEventsRequest> stream;

    Link(int nodeId) {
      this.nodeId = nodeId;
      var stub =
          LeaseServiceGrpc.newStub(node.router().channels().detached(nodeId, context.payer()));
      this.stream = RequestContext.direct(stub).leaseEvents(this);
    }

    @Override
    public void onNext(LeaseEventsResponse response) {
      int bytes = response.getEventsCount() == 0 ? 0 : response.getSerializedSize();
      context.account().add(bytes);
      serial.execute(
          () -> {
            context.account().release(bytes);
            if (!closed) {
              received(response);
            }
          });
    }

    @Override
    public void onError(Throwable thrown) {
      serial.execute(() -> ended(String.valueOf(StatusMapper.fromPeer(thrown).getMessage())));
    }

    @Override
    public void onCompleted() {
      serial.execute(() -> ended("its leader has ended the stream"));
    }

    private void ended(String why) {
      if (links.remove(nodeId, this)) {
        targets.values().stream().filter(one -> equals(one.link)).forEach(one -> lost(one, why));
      }
    }
  }
}
