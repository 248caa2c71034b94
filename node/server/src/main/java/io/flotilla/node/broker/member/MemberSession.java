package io.flotilla.node.broker.member;

import io.flotilla.node.broker.group.GroupCalls;
import io.flotilla.node.broker.group.JoinChecks;
import io.flotilla.node.broker.request.CallAccount;
import io.flotilla.node.broker.request.Caller;
import io.flotilla.node.broker.request.RequestContext;
import io.flotilla.node.broker.request.StatusMapper;
import io.flotilla.node.broker.stream.CallThreads;
import io.flotilla.node.model.Coordinators;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.model.PartitionId;
import io.flotilla.node.net.Payer;
import io.flotilla.node.router.Router;
import io.flotilla.proto.internal.v1.CoordinatorServiceGrpc;
import io.flotilla.proto.internal.v1.OpenSessionRequest;
import io.flotilla.proto.internal.v1.OpenSessionResponse;
import io.flotilla.proto.internal.v1.SessionAssignment;
import io.flotilla.proto.internal.v1.SessionJoin;
import io.flotilla.proto.internal.v1.SessionJoined;
import io.flotilla.proto.internal.v1.SessionLeave;
import io.flotilla.proto.internal.v1.SessionPartition;
import io.flotilla.proto.internal.v1.SessionRelease;
import io.flotilla.proto.state.v1.AccessState;
import io.flotilla.proto.state.v1.JoinMember;
import io.flotilla.proto.types.v1.ErrorReason;
import io.flotilla.proto.types.v1.Position;
import io.flotilla.proto.types.v1.StartFrom;
import io.flotilla.retry.Backoff;
import io.flotilla.retry.ErrorClass;
import io.grpc.stub.StreamObserver;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * The stream from the node that serves a member to the member's coordinator. If the stream breaks
 * or the coordinator's leader changes, it reconnects with the same session token. It then sends the
 * pending messages: released partitions, or the member's leave request. Confined to the member's
 * serial executor.
 */
public final class MemberSession {

  private static final Backoff PAUSE = new Backoff(40, 500);

  /** How long a request to leave is retried. If it fails, the member's session times out. */
  private static final long LEAVE_MS_MAX = 30_000;

  private static final long RULES_CHECK_MS = 1_000;

  /** The estimated heap of an assigned partition, without its topic's name and its events. */
  private static final long PARTITION_BYTES = 1 << 10;

  /** Receives the session's notifications on the member's node, on the serial executor. */
  public interface Listener {
    /** Called on the first join, and after each change of the coordinator's leader. */
    void joined(SessionJoined as);

    /** Called with the member's complete current assignment. */
    void assigned(SessionAssignment assignment);

    /** Called when the rules would no longer let the member join. */
    void forbidden();

    /** Called when the membership has ended. */
    void over(FlotillaException why);
  }

  private final String group;
  private final CallAccount charged;
  private final @Nullable Payer payer;
  private final Router router;
  private final GroupCalls calls;
  private final Executor serial;
  private final Listener listener;
  private final Map<Long, Long> unreleased = new TreeMap<>(); // partition → its generation
  private @Nullable StreamObserver<OpenSessionRequest> stream;
  private @Nullable Runnable whenLeft; // not null while the member is leaving
  private @Nullable SessionAssignment waiting; // for the metadata of its topics
  private JoinMember member;
  private List<AccessState> rights = List.of(); // when the denied topics were last looked up
  private CallThreads.Alarm rulesCheck = () -> {};
  private boolean fresh;
  private boolean closed;
  private int failures;
  private int streams;
  private long chargedBytes;

  /**
   * @param fresh true for a new membership, false for a resumed one
   */
  public MemberSession(
      String group,
      JoinMember member,
      boolean fresh,
      RequestContext context,
      Router router,
      GroupCalls calls,
      Executor serial,
      Listener listener) {
    this.group = group;
    this.member = member;
    this.fresh = fresh;
    this.charged = context.account();
    this.payer = context.payer();
    this.router = router;
    this.calls = calls;
    this.serial = serial;
    this.listener = listener;
  }

  public void open(Caller caller) {
    followRules(caller);
    open();
  }

  /** Resumes the session whenever the rules deny other topics, so that the coordinator knows. */
  private void followRules(Caller caller) {
    List<AccessState> now = caller.rights();
    if (closed || whenLeft != null || now.isEmpty()) {
      return;
    }
    rulesCheck = CallThreads.after(RULES_CHECK_MS, serial, () -> followRules(caller));
    if (now.equals(rights)) {
      return;
    }
    rights = now;
    if (!isPermitted(caller)) {
      listener.forbidden();
      return;
    }
    List<String> denied = JoinChecks.denied(member.getTopicsList(), caller);
    if (!denied.equals(member.getDeniedTopicsList())) {
      member = member.toBuilder().clearDeniedTopics().addAllDeniedTopics(denied).build();
      StreamObserver<OpenSessionRequest> open = stream;
      if (open != null) {
        open.onCompleted();
        lost(FlotillaException.notLeader("the member's rules have changed", null));
      }
    }
  }

  public boolean isPermitted(Caller caller) {
    return JoinChecks.isPermitted(group, member.getTopicsList(), caller);
  }

  /**
   * Where a group begins without a committed offset. A claim can be late, for example in an offline
   * or denied topic. It must skip no events.
   *
   * @param sinceMs when the group first subscribed to the topic
   */
  public static Position start(Position from, boolean discovered, long sinceMs) {
    if (discovered) {
      return Position.newBuilder().setKind(StartFrom.START_FROM_EARLIEST).build();
    } else if (from.getKind() != StartFrom.START_FROM_LATEST) {
      return from;
    }
    long named = from.getTimeUnixMs() == 0 ? Long.MAX_VALUE : from.getTimeUnixMs();
    return from.toBuilder().setTimeUnixMs(Math.min(named, sinceMs)).build();
  }

  private void open() {
    if (closed) {
      return;
    }
    int leader = calls.leaderOf(Coordinators.of(group));
    if (leader != 0) {
      open(leader);
    } else {
      var unused =
          calls
              .createCoordinators()
              .handle((made, fault) -> FlotillaException.notLeader(String.valueOf(fault), null))
              .thenAccept(why -> serial.execute(() -> lost(why)));
    }
  }

  private void open(int node) {
    var stub = CoordinatorServiceGrpc.newStub(router.channels().to(node, payer));
    Link link = new Link(++streams);
    StreamObserver<OpenSessionRequest> opened = RequestContext.direct(stub).openSession(link);
    stream = opened;
    opened.onNext(
        OpenSessionRequest.newBuilder()
            .setJoin(
                SessionJoin.newBuilder()
                    .setGroup(group)
                    .setMember(member.toByteString())
                    .setFresh(fresh && whenLeft == null)
                    .setNodeId(router.nodeId()))
            .build());
    if (!unreleased.isEmpty()) {
      sendRelease(opened, unreleased.keySet());
    }
    if (whenLeft != null) {
      sendLeave(opened);
    }
  }

  private void lost(FlotillaException why) {
    stream = null;
    streams++;
    if (closed) {
      return;
    }
    if (!ErrorClass.isTransient(why.reason())) {
      closed = true;
      if (whenLeft == null) {
        listener.over(why);
      } else {
        whenLeft.run(); // The member is no longer in the group.
      }
      return;
    }
    CallThreads.after(PAUSE.afterMs(++failures), serial, this::open);
  }

  /** Reports that the member has released a partition. The id is a model.PartitionId. */
  void release(long partitionId, long generation) {
    unreleased.put(partitionId, generation);
    StreamObserver<OpenSessionRequest> open = stream;
    if (open != null) {
      sendRelease(open, List.of(partitionId));
    }
  }

  private static void sendRelease(StreamObserver<OpenSessionRequest> to, Collection<Long> ids) {
    to.onNext(
        OpenSessionRequest.newBuilder()
            .setRelease(SessionRelease.newBuilder().addAllPartitionIds(ids))
            .build());
  }

  private static void sendLeave(StreamObserver<OpenSessionRequest> to) {
    to.onNext(OpenSessionRequest.newBuilder().setLeave(SessionLeave.getDefaultInstance()).build());
  }

  /**
   * Leaves the group permanently. The request is resent to the coordinator's current leader until
   * the group has removed the member.
   *
   * @param done runs after the removal; on a timeout, the listener's {@code over} is called instead
   */
  public void leave(Runnable done) {
    if (closed || whenLeft != null) {
      return;
    }
    CallThreads.Alarm givesUp =
        CallThreads.after(
            LEAVE_MS_MAX,
            serial,
            () -> {
              if (!closed) {
                end();
                listener.over(
                    FlotillaException.notLeader(
                        "no coordinator confirmed the request to leave the group in time", null));
              }
            });
    whenLeft =
        () -> {
          givesUp.cancel();
          done.run();
        };
    StreamObserver<OpenSessionRequest> open = stream;
    if (open != null) {
      sendLeave(open);
    }
  }

  /** Stops serving the member on this node. A leave that is in progress continues. */
  public void close() {
    if (!closed && whenLeft == null) {
      end();
    }
  }

  private void end() {
    closed = true;
    rulesCheck.cancel();
    StreamObserver<OpenSessionRequest> open = stream;
    if (open != null) {
      open.onCompleted();
    }
  }

  private void take(OpenSessionResponse news) {
    if (whenLeft != null) {
      failures = 0; // The member is leaving, so the listener is not notified.
    } else if (news.hasJoined()) {
      fresh = false;
      failures = 0;
      listener.joined(news.getJoined());
    } else if (news.hasAssignment()) {
      SessionAssignment assignment = news.getAssignment();
      charge(assignment);
      Map<Long, Long> revoking = new TreeMap<>();
      for (SessionPartition partition : assignment.getPartitionsList()) {
        if (partition.getRevoking()) {
          revoking.put(partition.getPartitionId(), partition.getGeneration());
        }
      }
      unreleased.entrySet().retainAll(revoking.entrySet());
      waiting = assignment;
      if (assignment.getPartitionsList().stream().allMatch(this::isKnown)) {
        passAssignment();
      } else { // If catching up fails, the member's partitions try again.
        var unused =
            router
                .topics()
                .fresh(serial)
                .whenComplete((image, fault) -> serial.execute(this::passAssignment));
      }
    }
  }

  private boolean isKnown(SessionPartition one) {
    return router.topics().known(one.getTopic(), PartitionId.of(one.getPartitionId()).topicId(), 0)
        != null;
  }

  private void passAssignment() {
    SessionAssignment assignment = waiting;
    waiting = null;
    if (assignment != null && !closed && whenLeft == null) {
      listener.assigned(assignment);
    }
  }

  /** The next assignment may wait beside this one. */
  private void charge(SessionAssignment assignment) {
    long bytes =
        PARTITION_BYTES * assignment.getPartitionsCount() + 2L * assignment.getSerializedSize();
    charged.add(bytes - chargedBytes);
    chargedBytes = bytes;
  }

  /** One stream. Messages from a stream that was replaced are ignored. */
  private final class Link implements StreamObserver<OpenSessionResponse> {

    private final int number;
    private final NewestAssignment newest =
        new NewestAssignment(this::run, MemberSession.this::take);

    Link(int number) {
      this.number = number;
    }

    private void run(Runnable task) {
      serial.execute(() -> {
        if (number == streams && !closed) {
          task.run();
        }
      });
    }

    @Override
    public void onNext(OpenSessionResponse news) {
      newest.offer(news);
    }

    @Override
    public void onError(Throwable thrown) {
      run(() -> lost(StatusMapper.fromPeer(thrown)));
    }

    @Override
    public void onCompleted() {
      run(() ->
          lost(
              new FlotillaException(
                  ErrorReason.ERROR_REASON_SHUTTING_DOWN, "the coordinator ended the session")));
    }
  }
}
