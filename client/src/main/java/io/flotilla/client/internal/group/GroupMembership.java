package io.flotilla.client.internal.group;

import io.flotilla.client.ConsumerHealth;
import io.flotilla.client.GroupOptions;
import io.flotilla.client.internal.admin.Wire;
import io.flotilla.client.internal.common.Deadlines;
import io.flotilla.client.internal.connection.CallError;
import io.flotilla.client.internal.connection.CallErrors;
import io.flotilla.client.internal.connection.ClusterConnection;
import io.flotilla.client.internal.connection.RetryPause;
import io.flotilla.client.internal.read.Fetcher;
import io.flotilla.client.internal.read.Problems;
import io.flotilla.proto.types.v1.ErrorReason;
import io.flotilla.proto.types.v1.Position;
import io.flotilla.proto.types.v1.StartFrom;
import io.flotilla.proto.v1.AssignedPartition;
import io.flotilla.proto.v1.ConsumeResponse;
import io.flotilla.proto.v1.Joined;
import io.flotilla.proto.v1.Lost;
import io.flotilla.proto.v1.MissingTopic;
import io.flotilla.proto.v1.TopicPartition;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A member's session with its consumer group, over one Consume stream. When the stream is lost, the
 * session is resumed on another server; when the session has ended, the member joins again at its
 * next poll. Runs on gRPC's threads and the client's timer, so slow event processing does not end
 * the session. Guarded by the {@link Fetcher}'s monitor.
 */
final class GroupMembership {

  private static final Logger LOG = LoggerFactory.getLogger(GroupMembership.class);

  /** The timeout of a join, after which another server is tried. */
  private static final long JOIN_MS_MAX = 5_000;

  /** close() waits at most this long until the group has removed the member. */
  private static final long LEAVE_MS_MAX = 3_000;

  /** After this many consecutive failures another server is tried, even if this one responds. */
  private static final int SAME_SERVER_FAILURES = 3;

  private static final String PARTITIONS = "partitions";

  final Problems problems;
  private final Problems claims;
  private final Set<TopicPartition> pending = new LinkedHashSet<>(); // assigned, but not ready
  private final GroupOptions options;
  private final ClusterConnection cluster;
  private final Object monitor;
  private final Assignment assignment;

  private @Nullable GroupStream stream;
  private @Nullable GroupStream previous; // kept until the next stream has joined
  private @Nullable String suspended; // why the member is out of the group until it polls
  private long suspendedNanos;
  private boolean failed; // permanently
  private final ArrayDeque<MissingTopic> missing = new ArrayDeque<>(); // for the listener
  private Position start; // for the next join
  private String token = "";
  private String memberId = "";
  private int failures;
  private boolean joinUnanswered;
  private boolean closed;
  private boolean left;

  GroupMembership(
      GroupOptions options, ClusterConnection cluster, Fetcher monitor, Assignment assignment) {
    this.problems = new Problems("join", "consumerGroup=" + options.group());
    this.claims = new Problems("claim", "consumerGroup=" + options.group());
    this.options = options;
    this.start = Wire.position(options.from());
    if (start.getKind() == StartFrom.START_FROM_LATEST) { // The first join may be late.
      start = start.toBuilder().setTimeUnixMs(JoinTime.awaitNextMs()).build();
    }
    this.cluster = cluster;
    this.monitor = monitor;
    this.assignment = assignment;
  }

  /** Joins the group, or resumes the session. */
  void connect() {
    synchronized (monitor) {
      if (closed || failed || suspended != null || stream != null) {
        return;
      }
      GroupStream next = open();
      cluster.timer().later(() -> checkJoined(next), JOIN_MS_MAX);
    }
  }

  private GroupStream open() {
    GroupStream next = new GroupStream(cluster.topology().anyServer(), this);
    stream = next;
    next.open(cluster.channels(), GroupStream.join(options, start, token, memberId));
    return next;
  }

  private void checkJoined(GroupStream late) {
    synchronized (monitor) {
      if (stream == late && !late.joined && !closed) {
        onEnd(late, CallErrors.unavailable("no response within " + JOIN_MS_MAX + " ms"));
        late.cancel();
      }
    }
  }

  void onResponse(GroupStream from, ConsumeResponse response) {
    synchronized (monitor) {
      if (stream != from) {
        return;
      }
      if (closed) {
        if (response.hasGoAway()) { // The server no longer forwards the leave request.
          cluster.topology().avoid(from.route());
          stream = null;
          monitor.notifyAll();
        }
        return;
      }
      switch (response.getResponseCase()) {
        case JOINED -> joined(from, response.getJoined());
        case ASSIGNED -> {
          log(response.getAssigned().getPartitionsList());
          assignment.assigned(response.getAssigned(), from.assignsAll);
          from.assignsAll = false;
          pending.clear();
          pending.addAll(response.getAssigned().getPendingList());
          reportPending();
        }
        case REVOKED -> sendRelease(assignment.revoked(response.getRevoked().getPartitionsList()));
        case LOST -> lost(response.getLost());
        case GO_AWAY -> onGoAway(from);
        case MISSING -> missing(response.getMissing().getTopicsList());
        case DELIVERY, ACKED, RESPONSE_NOT_SET -> {
          // Not requested, or unknown to this client version: safe to ignore.
        }
      }
      monitor.notifyAll();
    }
  }

  private void log(List<AssignedPartition> assigned) {
    List<String> begins =
        assigned.stream()
            .filter(AssignedPartition::getBegins)
            .map(each -> each.getTopic() + "/" + each.getPartition())
            .toList();
    if (!begins.isEmpty()) {
      LOG.info(
          "no committed offset; starting at {} consumerGroup={} partitions={}",
          options.from(),
          options.group(),
          begins);
    }
  }

  private void lost(Lost lost) {
    LOG.warn(
        "lost partitions: {} consumerGroup={} topics={}",
        lost.getFailure().getMessage(),
        options.group(),
        lost.getPartitionsList().stream().map(TopicPartition::getTopic).distinct().toList());
    assignment.lost(lost.getPartitionsList());
    lost.getPartitionsList().forEach(pending::remove);
  }

  /** Updates the health and the log with the partitions that are not ready. Call it regularly. */
  void reportPending() {
    if (pending.isEmpty()) {
      claims.succeeded(PARTITIONS);
    } else if (stream != null && !closed) {
      TopicPartition first = pending.iterator().next();
      CallError error =
          CallErrors.unavailable(
              "%s-%d is not ready (%d in all); it may be offline or being restored"
                  .formatted(first.getTopic(), first.getPartition(), pending.size()));
      claims.failed(PARTITIONS, stream.route(), error, error.errorClass());
    }
  }

  private void missing(List<MissingTopic> topics) {
    missing.clear();
    missing.addAll(topics);
    assignment.changed = true;
    for (MissingTopic one : topics) {
      LOG.warn(
          "waiting for topic {}, which does not exist yet{} consumerGroup={}",
          one.getTopic(),
          one.getSimilar().isEmpty() ? "" : "; did you mean " + one.getSimilar() + "?",
          options.group());
    }
  }

  /** The next missing topic for the listener; null when there is none. */
  @Nullable MissingTopic nextMissing() {
    synchronized (monitor) {
      return missing.pollFirst();
    }
  }

  private void joined(GroupStream by, Joined joined) {
    by.joined = true;
    by.assignsAll = joined.getResumed();
    failures = 0;
    problems.succeeded(options.group());
    token = joined.getSessionToken();
    // A restore may lose the group's first offsets. A clock that is ahead would then skip events.
    if (start.getKind() == StartFrom.START_FROM_LATEST && memberId.isEmpty()) {
      long startMs = Math.min(start.getTimeUnixMs(), joined.getClockUnixMs());
      start = start.toBuilder().setTimeUnixMs(startMs).build();
    }
    memberId = joined.getMemberId();
    if (!joined.getResumed()) {
      assignment.loseAll();
    }
    leavePrevious();
  }

  private void leavePrevious() {
    if (previous != null) {
      previous.cancel();
      previous = null;
    }
  }

  /** The server is about to stop. Keeps its stream until the session resumes on another server. */
  private void onGoAway(GroupStream from) {
    cluster.topology().avoid(from.route());
    leavePrevious();
    previous = from;
    stream = null;
    connect();
  }

  /** The server ended the stream normally: the member has left, or the server is stopping. */
  void onCompleted(GroupStream ended, CallError asRejection) {
    synchronized (monitor) {
      left |= closed && stream == ended;
      onEnd(ended, asRejection);
    }
  }

  void onEnd(GroupStream ended, CallError error) {
    synchronized (monitor) {
      if (stream != ended) {
        return;
      }
      stream = null;
      if (!closed) {
        reconnect(ended, error);
      } else if (!error.retryable()) {
        left = true; // The group no longer has this member.
      } else if (error.serverDown()) {
        cluster.topology().avoid(ended.route());
      }
      monitor.notifyAll();
    }
  }

  private void reconnect(GroupStream ended, CallError error) {
    failures++;
    // An unanswered join may arrive late, and replace this member. The next join finds that out.
    boolean maybeByItself =
        ended.joined && joinUnanswered && error.is(ErrorReason.ERROR_REASON_INSTANCE_FENCED);
    if (error.is(ErrorReason.ERROR_REASON_MEMBER_FENCED) || maybeByItself) {
      suspend(error.message());
      return;
    }
    joinUnanswered |= !ended.joined;
    problems.failed(options.group(), ended.route(), error, error.errorClass());
    failed = error.permanent();
    if (failed || (!error.retryable() && !ended.joined)) {
      assignment.loseAll(); // The session cannot be resumed, so it expires.
    }
    if (error.serverFault() && (error.serverDown() || failures % SAME_SERVER_FAILURES == 0)) {
      cluster.topology().avoid(ended.route());
    }
    cluster.timer().later(this::connect, RetryPause.pauseMs(failures, error));
  }

  /** Leaves the group until {@link #rejoin}. If the request is lost, the session expires. */
  void suspend(String why) {
    if (suspended != null || failed) {
      return;
    }
    LOG.warn(
        "{}; this member gives up its partitions, and joins again at its next poll"
            + " consumerGroup={} member={}",
        why,
        options.group(),
        memberId);
    suspended = why;
    suspendedNanos = System.nanoTime();
    token = "";
    assignment.loseAll();
    leavePrevious();
    if (stream != null) {
      stream.leave();
      previous = stream;
      stream = null;
    }
  }

  boolean isSuspended() {
    return suspended != null;
  }

  /** Joins the group again if the member is suspended. */
  void rejoin() {
    synchronized (monitor) {
      if (suspended != null) {
        suspended = null;
        cluster.timer().later(this::connect, RetryPause.pauseMs(Math.max(1, failures), 0));
      }
    }
  }

  /** Releases revoked partitions, so that other members can get them. */
  void release(List<OwnedPartition> some) {
    synchronized (monitor) {
      sendRelease(assignment.release(some));
      monitor.notifyAll();
    }
  }

  /** Sends the release if a stream has joined. Otherwise the next stream revokes them again. */
  private void sendRelease(List<TopicPartition> partitions) {
    if (!closed && stream != null && stream.joined && !partitions.isEmpty()) {
      stream.release(partitions);
    }
  }

  /** Why the member is not in its group, or lacks partitions; empty if nothing is wrong. */
  Optional<ConsumerHealth> health() {
    if (suspended == null) {
      return problems.health().or(claims::health);
    }
    Duration duration = Duration.ofNanos(System.nanoTime() - suspendedNanos);
    return Optional.of(new ConsumerHealth(ConsumerHealth.State.STALLED, duration, suspended));
  }

  String memberId() {
    return memberId;
  }

  /**
   * Leaves the group; a static member only disconnects, so that its successor gets its partitions.
   */
  void close() {
    synchronized (monitor) {
      closed = true;
      leavePrevious();
      boolean member = !failed && (stream != null || !token.isEmpty());
      if (member && options.instanceId().isEmpty()) {
        leave();
      }
      if (stream != null) {
        stream.cancel();
        stream = null;
      }
    }
  }

  /** Tries one server after another until the group has removed the member. */
  private void leave() {
    long deadline = System.nanoTime() + LEAVE_MS_MAX * 1_000_000;
    int attempts = 0;
    while (!left && deadline - System.nanoTime() > 0 && !Thread.currentThread().isInterrupted()) {
      if (stream == null && token.isEmpty()) {
        return; // No known session; a new stream would join.
      }
      GroupStream now = stream == null ? open() : stream;
      now.leave();
      while (stream != null && Deadlines.until(monitor, deadline)) {
        // until the server has ended the stream
      }
      long again = System.nanoTime() + RetryPause.pauseMs(++attempts, 0) * 1_000_000;
      while (!left && Deadlines.until(monitor, Math.min(again, deadline))) {
        // until it is time for another attempt
      }
    }
  }
}
