package io.flotilla.client.internal.work;

import io.flotilla.client.FlotillaClientException;
import io.flotilla.client.ReceivedEvent;
import io.flotilla.client.WorkOptions;
import io.flotilla.client.internal.admin.Wire;
import io.flotilla.client.internal.connection.CallError;
import io.flotilla.client.internal.connection.CallErrors;
import io.flotilla.client.internal.connection.ClusterConnection;
import io.flotilla.client.internal.connection.RetryPause;
import io.flotilla.client.internal.group.JoinTime;
import io.flotilla.client.internal.read.EventDecoder;
import io.flotilla.client.internal.read.Problems;
import io.flotilla.client.internal.work.Leases.Lease;
import io.flotilla.proto.types.v1.ErrorReason;
import io.flotilla.proto.types.v1.Position;
import io.flotilla.proto.types.v1.StartFrom;
import io.flotilla.proto.v1.AckResult;
import io.flotilla.proto.v1.Drain;
import io.flotilla.proto.v1.JoinWork;
import io.flotilla.proto.v1.Joined;
import io.flotilla.proto.v1.LeaveGroup;
import io.flotilla.proto.v1.WorkRequest;
import io.flotilla.proto.v1.WorkResponse;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A worker's membership, over one Work stream at a time. When the stream is lost, the membership is
 * resumed on any server; when it has ended, the worker joins again. Runs on gRPC's threads and the
 * client's timer, so slow handlers do not end it. Guarded by the worker's monitor.
 */
final class WorkSession {

  private static final Logger LOG = LoggerFactory.getLogger(WorkSession.class);

  /** The timeout of a join, after which another server is tried. */
  private static final long JOIN_MS_MAX = 5_000;

  /** A node sends something every few seconds. After this long, the stream counts as broken. */
  private static final long SILENCE_MS_MAX = 15_000;

  /** After this many consecutive failures another server is tried, even if this one responds. */
  private static final int SAME_SERVER_FAILURES = 3;

  /** A stream that ends sooner counts as a failure, so that the pauses grow. */
  private static final long STEADY_MS = 1_000;

  final Problems problems;
  private final WorkOptions options;
  private final ClusterConnection cluster;
  private final Object monitor;
  private final Leases leases;
  private final Runnable changed;

  private @Nullable WorkStream stream;
  private @Nullable WorkStream previous; // takes answers after GoAway, until the next has joined
  private @Nullable FlotillaClientException failure;
  private Position start;
  private String token = "";
  private int resumeCount;
  private int failures;
  private long joinedNanos;
  private boolean flushDue;
  private boolean draining;
  private boolean leaving;
  private int telling; // threads that are about to call the listener, or are in it

  /**
   * @param changed is called with the monitor held, after each response and each lost stream
   */
  WorkSession(
      WorkOptions options,
      ClusterConnection cluster,
      Object monitor,
      Leases leases,
      Runnable changed) {
    this.problems = new Problems("join", "workGroup=" + options.group());
    this.options = options;
    this.cluster = cluster;
    this.monitor = monitor;
    this.leases = leases;
    this.changed = changed;
    this.start = Wire.position(options.from());
    if (start.getKind() == StartFrom.START_FROM_LATEST) { // The first join may be late.
      start = start.toBuilder().setTimeUnixMs(JoinTime.awaitNextMs()).build();
    }
  }

  /** Joins the group, or resumes the membership. */
  void connect() {
    synchronized (monitor) {
      if (!leaving && failure == null && stream == null) {
        stream = new WorkStream(cluster.topology().anyServer(), join(), this);
        stream.open(cluster.channels());
        if (draining) {
          drain();
        }
      }
    }
  }

  /** Asks for no more events, and releases those that have not begun. */
  void drain() {
    draining = true;
    if (stream != null) {
      stream.send(WorkRequest.newBuilder().setDrain(Drain.getDefaultInstance()).build());
    }
    leases.releaseWaiting();
    flushSoon();
  }

  private JoinWork join() {
    return JoinWork.newBuilder()
        .setGroup(options.group())
        .addAllTopics(options.topics())
        .setStart(start)
        .setClientId(options.clientId())
        .setSessionTimeoutMs((int) options.sessionTimeout().toMillis())
        .setSessionToken(token)
        .setResumeCount(token.isEmpty() ? 0 : ++resumeCount)
        .addAllInProgress(leases.inProgress())
        .setConcurrency(options.concurrency())
        .setUnordered(options.unordered())
        .setLeaseMs((int) options.lease().toMillis())
        .setMaxAttempts(options.maxAttempts())
        .setMinBackoffMs((int) options.minBackoff().toMillis())
        .setMaxBackoffMs((int) options.maxBackoff().toMillis())
        .setDeadLetterTopic(options.deadLetterTopic())
        .build();
  }

  /** Gives up a silent stream. Call it regularly, without the monitor. */
  void checkSilence() {
    WorkStream silent;
    long limitMs;
    synchronized (monitor) {
      silent = stream;
      limitMs = silent != null && silent.joined ? SILENCE_MS_MAX : JOIN_MS_MAX;
    }
    if (silent != null && System.nanoTime() - silent.heardNanos > limitMs * 1_000_000) {
      onEnd(silent, CallErrors.unavailable("no response within " + limitMs + " ms"));
    }
  }

  void onResponse(WorkStream from, WorkResponse response) {
    List<Lease> delivered =
        response.getDelivery().getEventsList().stream()
            .map(each -> new Lease(each.getAckId(), EventDecoder.leased(each)))
            .toList();
    Notices notices = new Notices();
    synchronized (monitor) {
      if (from != stream && from != previous) {
        return;
      }
      switch (response.getResponseCase()) {
        case JOINED -> joined(from, response.getJoined(), notices);
        case DELIVERY -> delivered.forEach(leases::add);
        case RESULT -> result(response.getResult(), notices);
        case EXPIRED ->
            notices.expired.addAll(leases.expire(response.getExpired().getAckIdsList()));
        case GO_AWAY -> onGoAway(from);
        case MISSING -> notices.missing.addAll(response.getMissing().getTopicsList());
        case RESPONSE_NOT_SET -> {
          // A heartbeat, or unknown to this client version.
        }
      }
      if (draining) {
        leases.releaseWaiting();
      }
      telling++;
      changed.run();
    }
    tell(notices);
  }

  private void tell(Notices notices) {
    try {
      notices.tell(options);
    } finally {
      synchronized (monitor) {
        telling--;
        changed.run();
      }
    }
  }

  private void joined(WorkStream by, Joined joined, Notices notices) {
    by.joined = true;
    joinedNanos = System.nanoTime();
    // A restore may lose the group's first offsets. A clock that is ahead would then skip events.
    if (start.getKind() == StartFrom.START_FROM_LATEST && !problems.everSucceeded()) {
      long startMs = Math.min(start.getTimeUnixMs(), joined.getClockUnixMs());
      start = start.toBuilder().setTimeUnixMs(startMs).build();
    }
    problems.succeeded(options.group());
    token = joined.getSessionToken();
    if (!joined.getResumed()) {
      resumeCount = 0;
      notices.expired.addAll(leases.expire(leases.inProgress()));
    }
    dropPrevious();
    leases.repeatAnswers(by.join.getInProgressList());
  }

  private void result(AckResult result, Notices notices) {
    for (String ackId : result.getAckIdsList()) {
      ReceivedEvent event = leases.result(ackId, !result.hasFailure());
      if (event != null) {
        (result.hasFailure() ? notices.expired : notices.acknowledged).add(event);
      }
    }
  }

  private void onGoAway(WorkStream from) {
    if (from == stream && !leaving) {
      cluster.topology().avoid(from.route);
      dropPrevious();
      previous = from;
      stream = null;
      connect();
    }
  }

  private void dropPrevious() {
    if (previous != null) {
      previous.cancel();
      previous = null;
    }
  }

  void onEnd(WorkStream ended, CallError error) {
    Notices notices = new Notices();
    synchronized (monitor) {
      ended.cancel();
      if (ended == previous) {
        previous = null;
      } else if (ended == stream) {
        stream = null;
        if (!leaving) {
          reconnect(ended, error, notices);
        }
      }
      telling++;
    }
    tell(notices);
  }

  private void reconnect(WorkStream ended, CallError error, Notices notices) {
    boolean steady = ended.joined && System.nanoTime() - joinedNanos > STEADY_MS * 1_000_000;
    failures = steady ? 1 : failures + 1;
    if (error.is(ErrorReason.ERROR_REASON_MEMBER_FENCED)) {
      LOG.warn("{}; this worker joins again workGroup={}", error.message(), options.group());
      token = "";
      dropPrevious();
      notices.expired.addAll(leases.expire(leases.inProgress()));
    } else {
      problems.failed(options.group(), ended.route, error, error.errorClass());
      if (error.permanent() || (!error.retryable() && !problems.everSucceeded())) {
        failure = error.toException();
        notices.expired.addAll(leases.expire(leases.inProgress()));
        return;
      }
      if (error.serverFault() && (error.serverDown() || failures % SAME_SERVER_FAILURES == 0)) {
        cluster.topology().avoid(ended.route);
      }
    }
    cluster.timer().later(this::connect, RetryPause.pauseMs(failures, error));
  }

  /** Sends the answers from the timer's thread. Those that come until it runs go with them. */
  void flushSoon() {
    if (!flushDue && leases.hasUnsent() && answering() != null) {
      flushDue = true;
      cluster.timer().later(this::flush, 0);
    }
  }

  private void flush() {
    synchronized (monitor) {
      flushDue = false;
      WorkStream to = answering();
      if (to != null) {
        leases.takeUnsent().forEach(to::send);
      }
    }
  }

  private @Nullable WorkStream answering() {
    return leaving ? null : isJoined() ? stream : previous;
  }

  /** Whether the worker would hear of an expired lease. */
  boolean isJoined() {
    return stream != null && stream.joined;
  }

  /** Whether the listener has been told everything so far. */
  boolean hasTold() {
    return telling == 0;
  }

  /** The error that has ended the session; null if there is none. */
  @Nullable FlotillaClientException failure() {
    return failure;
  }

  /** Asks to leave the group. If the request is lost, the membership expires. */
  void leave() {
    flush();
    leaving = true;
    if (stream != null) {
      stream.send(WorkRequest.newBuilder().setLeave(LeaveGroup.getDefaultInstance()).build());
    }
  }

  boolean hasLeft() {
    return stream == null;
  }

  void close() {
    leaving = true;
    dropPrevious();
    if (stream != null) {
      stream.cancel();
      stream = null;
    }
  }
}
