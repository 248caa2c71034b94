package io.flotilla.node.broker.work;

import io.flotilla.node.broker.group.JoinChecks;
import io.flotilla.node.broker.member.MemberSession;
import io.flotilla.node.broker.stream.AdmittedStream;
import io.flotilla.node.broker.stream.CallThreads;
import io.flotilla.node.broker.stream.CallThreads.Alarm;
import io.flotilla.node.broker.stream.OpenStreams;
import io.flotilla.node.broker.stream.RequestStream;
import io.flotilla.node.broker.stream.StreamCall;
import io.flotilla.node.budget.Pool;
import io.flotilla.node.model.FeatureLevel;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.queue.WorkerWindow;
import io.flotilla.proto.internal.v1.AnswerKind;
import io.flotilla.proto.internal.v1.SessionAssignment;
import io.flotilla.proto.internal.v1.SessionJoined;
import io.flotilla.proto.state.v1.JoinMember;
import io.flotilla.proto.state.v1.WorkKind;
import io.flotilla.proto.types.v1.ErrorReason;
import io.flotilla.proto.types.v1.StartFrom;
import io.flotilla.proto.v1.GoAway;
import io.flotilla.proto.v1.JoinGroup;
import io.flotilla.proto.v1.JoinWork;
import io.flotilla.proto.v1.WorkRequest;
import io.flotilla.proto.v1.WorkResponse;
import org.jspecify.annotations.Nullable;

/**
 * A worker's Work stream. It joins the group, and connects the worker to its {@link WorkerWindow}.
 * It takes events only while the transport is ready and the user is within its quota. Answers are
 * never delayed. Runs entirely on its serial executor.
 */
final class WorkCall extends StreamCall<WorkResponse> implements RequestStream<WorkRequest> {
  /** With this much queued for the transport, no request is read. */
  private static final int BEHIND_BYTES_PAUSE = 1 << 20;

  /** How long a worker that leaves waits for the results of its answers. */
  private static final long LEAVE_MS_MAX = 10_000;

  /** How long the first response waits for the start offsets to be stored. */
  private static final long START_MS_MAX = 3_000;

  private static final long CUT_OFF_GRACE_MS = 1_000;

  private final WorkContext node;
  private final WorkResponses responses;
  private final ReadAhead requests;
  private @Nullable ServedWorker worker;
  private @Nullable MemberSession session;
  private Alarm timeout = () -> {};
  private boolean hasTopics;
  private boolean flushDue;
  private boolean leaves;
  private boolean closed;
  private @Nullable FlotillaException ending; // after GoAway: the error that ends the stream
  private long chargedBytes;

  /** Joins the group, and handles the coordinator's messages. */
  private final class Membership implements MemberSession.Listener {
    private final JoinWork join;
    private final LeaderLinks links;
    private final WorkerWindow window;
    private boolean isMember;

    Membership(ServedWorker served) {
      this.join = served.join;
      this.links = served.links;
      this.window = served.window;
    }

    void enter(JoinGroup wanted) {
      if (closed) {
        return;
      }
      JoinMember.Builder member =
          JoinChecks.member(wanted, context.host(), context.caller().owner()).toBuilder();
      member.getWorkBuilder().setUnordered(join.getUnordered());
      boolean fresh = wanted.getSessionToken().isEmpty();
      session =
          new MemberSession(
              wanted.getGroup(),
              member.build(),
              fresh,
              context,
              node.router(),
              node.groups(),
              serial,
              this);
      session.open(context.caller());
    }

    @Override
    public void joined(SessionJoined as) {
      links.joined(as);
      if (!isMember) {
        isMember = true;
        responses.joined(join, as);
      }
    }

    @Override
    public void assigned(SessionAssignment assignment) {
      if (!hasTopics) {
        hasTopics = true;
        setTimeout(START_MS_MAX, responses::sendJoined);
        if (WorkChecks.asMember(join).getStart().getKind() == StartFrom.START_FROM_EARLIEST
            || !join.getSessionToken().isEmpty()) {
          responses.sendJoined();
        }
      }
      links.assigned(assignment);
      flushSoon();
    }

    @Override
    public void forbidden() {
      goAway(OpenStreams.LOST);
    }

    @Override
    public void over(FlotillaException why) {
      if (!isMember
          && why.reason() == ErrorReason.ERROR_REASON_MEMBER_FENCED
          && session != null
          && !session.isFresh()) {
        window.newMember();
        enter(WorkChecks.asMember(join).toBuilder().clearSessionToken().build());
      } else {
        fail(why);
      }
    }
  }

  WorkCall(WorkContext node, AdmittedStream<WorkResponse> stream) {
    super(stream);
    this.node = node;
    this.responses = new WorkResponses(node, context, writer, serial);
    this.requests = new ReadAhead(transport, charged, serial);
  }

  RequestStream<WorkRequest> begin() {
    register();
    serial.execute(
        () -> {
          keepAlive(WorkResponse::getDefaultInstance);
          setTimeout(node.settings().calls().firstMessageMax().toMillis(), this::joined);
          requestNext();
        });
    return this;
  }

  private ServedWorker joined() {
    if (worker == null) {
      throw FlotillaException.invalid("the first request must be join, and must come at once");
    }
    return worker;
  }

  private void setTimeout(long ms, Runnable task) {
    timeout.cancel();
    timeout = CallThreads.after(ms, serial, task);
  }

  @Override
  public void onNext(WorkRequest request) {
    requests.handle(
        () -> {
          if (!closed && !leaves) {
            take(request);
          }
          requestNext();
          flushSoon();
        });
  }

  /** Answers are read once the worker's partitions are known. */
  private void requestNext() {
    if (!writer.ended()
        && writer.bytesBehind() < BEHIND_BYTES_PAUSE
        && (worker == null || hasTopics)) {
      requests.ask();
    }
  }

  @Override
  public void onCompleted() {
    serial.execute(this::leave);
  }

  private void take(WorkRequest request) {
    switch (request.getRequestCase()) {
      case JOIN -> join(request.getJoin());
      case ACK ->
          joined()
              .answer(
                  request.getAck().getAckIdsList(), WorkChecks.answer(AnswerKind.ANSWER_KIND_ACK));
      case NACK ->
          joined().answer(request.getNack().getAckIdsList(), WorkChecks.nack(request.getNack()));
      case RELEASE ->
          joined()
              .answer(
                  request.getRelease().getAckIdsList(),
                  WorkChecks.answer(AnswerKind.ANSWER_KIND_RELEASE));
      case DRAIN -> joined().window.stop();
      case LEAVE -> leave();
      case REQUEST_NOT_SET -> throw FlotillaException.invalid("the request is empty");
    }
  }

  private void join(JoinWork join) {
    if (worker != null) {
      throw FlotillaException.invalid("join may come only once");
    }
    WorkChecks.join(join);
    JoinGroup wanted = WorkChecks.asMember(join);
    JoinChecks.authorize(wanted, context.caller());
    JoinMember kind = JoinMember.newBuilder().setWork(WorkKind.getDefaultInstance()).build();
    FeatureLevel.require(kind, node.router().image().featureLevel());
    worker =
        new ServedWorker(node, join, context, serial, responses, this::flushSoon, this::cutOff);
    Membership membership = new Membership(worker);
    var unused =
        worker
            .deadLetters
            .check()
            .whenComplete(
                (checked, fault) ->
                    serial.execute(
                        fault == null ? () -> membership.enter(wanted) : () -> fail(fault)));
  }

  /** Runs after the tasks that are already queued, so that their messages are sent together. */
  private void flushSoon() {
    if (!flushDue) {
      flushDue = true;
      serial.execute(this::pump);
    }
  }

  @Override
  protected void pump() {
    flushDue = false;
    writer.drain();
    requestNext();
    ServedWorker mine = worker;
    if (mine == null || closed) {
      return;
    }
    if (hasTopics && responses.holdsJoined() && mine.links.areAttached()) {
      responses.sendJoined();
    }
    boolean takes = !responses.holdsJoined() && writer.ready() && throttle.allows();
    int takesMax = charged.holdsMost(Pool.HEAP) ? 1 : WorkerWindow.TAKES_MAX;
    mine.window.flush(takes ? takesMax : 0, LeaderLinks.nowMs());
    long bytes = mine.heldBytes();
    charged.add(bytes - chargedBytes);
    chargedBytes = bytes;
    if (mine.window.held() == 0 && mine.window.isQuiet() && (leaves || ending != null)) {
      finish();
    }
  }

  /** Its leases would block their keys until they expire. Another node may reach the leader. */
  private void cutOff(String why) {
    goAway(GoAway.newBuilder().setMessage(why).setGraceMs(CUT_OFF_GRACE_MS).build());
  }

  @Override
  protected void goAway(GoAway goAway) {
    if (closed || leaves || ending != null) {
      return;
    }
    responses.send(WorkResponse.newBuilder().setGoAway(goAway));
    ending = OpenStreams.end(goAway);
    if (worker == null || !hasTopics) {
      finish();
    } else {
      worker.window.stop();
      setTimeout(goAway.getGraceMs(), this::finish);
      flushSoon();
    }
  }

  private void leave() {
    if (closed || leaves) {
      return;
    }
    leaves = true;
    ending = null;
    if (worker == null) {
      complete();
    } else {
      worker.window.leave(worker.deadLetters::has, LeaderLinks.nowMs());
      setTimeout(LEAVE_MS_MAX, this::finish);
      flushSoon();
    }
  }

  /** Ends the stream. The worker stays a member, unless it has left or has lost its permissions. */
  private void finish() {
    FlotillaException why = ending;
    if (closed) {
      return;
    }
    if (session != null && (leaves || !session.isPermitted(context.caller()))) {
      session.leave(writer::complete);
      cleanUp();
      if (why != null) {
        writer.fail(why);
      }
    } else if (why == null) {
      complete();
    } else {
      fail(why);
    }
  }

  @Override
  protected void cancelled() {
    if (leaves && worker != null && !closed) { // Its last answers are still applied.
      writer.cancelled();
    } else {
      super.cancelled();
    }
  }

  @Override
  protected void cleanUp() {
    closed = true;
    timeout.cancel();
    unregister();
    if (worker != null) {
      worker.links.close();
    }
    if (session != null) {
      session.close();
    }
  }
}
