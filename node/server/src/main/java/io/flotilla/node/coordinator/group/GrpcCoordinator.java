package io.flotilla.node.coordinator.group;

import com.google.protobuf.InvalidProtocolBufferException;
import io.flotilla.node.coordinator.Timers;
import io.flotilla.node.core.group.GroupImage;
import io.flotilla.node.core.group.WorkGroups;
import io.flotilla.node.core.metadata.MetadataImage;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.model.PartitionId;
import io.flotilla.proto.internal.v1.SessionJoin;
import io.flotilla.proto.internal.v1.SessionJoined;
import io.flotilla.proto.state.v1.ConsumerGroupCommand;
import io.flotilla.proto.state.v1.ConsumerGroupOutcome;
import io.flotilla.proto.state.v1.JoinMember;
import io.flotilla.proto.state.v1.MemberState;
import io.flotilla.proto.state.v1.PartitionRef;
import io.flotilla.proto.state.v1.ReleaseOwned;
import io.flotilla.proto.state.v1.RemovalReason;
import io.flotilla.proto.state.v1.RemoveMember;
import io.flotilla.retry.Backoff;
import io.flotilla.retry.ErrorClass;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A group coordinator. While this node leads its partition, it has a session for each connected
 * member. When a member's stream ends, a timer starts ({@link Timers}). When that fires, the
 * coordinator proposes to remove the member, and {@code ConsumerGroupMachine} assigns its
 * partitions to others. After a change of leader, members have {@link #FAIL_OVER} more time to
 * reconnect. Confined to flotilla-coordinator.
 */
final class GrpcCoordinator {

  private static final Logger LOG = LoggerFactory.getLogger(GrpcCoordinator.class);

  /** Added to a member's session timeout, so it can find a new leader. */
  static final Duration FAIL_OVER = Duration.ofSeconds(3);

  private static final Backoff PAUSE = new Backoff(250, 1_000);

  final Subscriptions subscriptions = new Subscriptions();
  private final int number;
  private final Supplier<Map<String, GroupImage>> groups;
  private final Function<ConsumerGroupCommand, CompletableFuture<ConsumerGroupOutcome>> log;
  private final Supplier<MetadataImage> metadata;
  private final Map<String, Session> sessions = new HashMap<>(); // by member id
  private final Timers expiries;
  private final TopicUpdates updates;
  private int failedRemovals; // in a row
  private volatile boolean leads; // read by any thread

  GrpcCoordinator(
      int number,
      Supplier<Map<String, GroupImage>> groups,
      Function<ConsumerGroupCommand, CompletableFuture<ConsumerGroupOutcome>> log,
      Supplier<MetadataImage> metadata,
      Timers.Timer timer) {
    this.number = number;
    this.groups = groups;
    this.log = log;
    this.metadata = metadata;
    this.updates = new TopicUpdates(number, subscriptions, log);
    this.expiries = new Timers(timer);
  }

  boolean leads() {
    return leads;
  }

  Map<String, GroupImage> groups() {
    return groups.get();
  }

  /** The node that serves a member; 0 = its stream is broken. */
  int nodeOf(String memberId) {
    Session session = sessions.get(memberId);
    return session == null ? 0 : session.node();
  }

  /** The time until a member with a broken stream is removed. */
  long expiresInMs(String memberId) {
    return expiries.leftMs(memberId);
  }

  /** Whether a member's session timeout is running. Any thread may ask this. */
  boolean awaitsMember() {
    return !expiries.isEmpty();
  }

  /** On becoming leader: gives members without a session time to reconnect. */
  void lead() {
    if (leads) {
      return;
    }
    leads = true;
    for (GroupImage image : groups().values()) {
      for (MemberState member : image.members().values()) {
        if (!member.hasKafka() && !sessions.containsKey(member.getMemberId())) {
          expireAfter(image, member, member.getSessionTimeoutMs() + FAIL_OVER.toMillis());
        }
      }
    }
    int count = groups().size();
    LOG.info("became the leader of coordinator={} consumerGroups={}", number, count);
    refreshTopics();
  }

  /** On losing leadership: redirects the members. */
  void follow() {
    if (!leads) {
      return;
    }
    leads = false;
    FlotillaException why = notLeader(number);
    List.copyOf(sessions.values()).forEach(session -> session.end(why));
    sessions.clear();
    expiries.cancelAll();
    updates.clear();
  }

  static FlotillaException notLeader(int number) {
    return FlotillaException.notLeader("this node does not lead coordinator " + number, null);
  }

  /** Rejects the commands by which clients create groups, or make them larger, on a standby. */
  static void requireAllowed(ConsumerGroupCommand command, MetadataImage image) {
    if (command.hasJoin() || command.hasOpen() || command.hasNoteTopics()) {
      image.requireNoStandby();
    }
  }

  /** Opens a member's session. */
  Session open(SessionJoin join, MemberLink link) {
    Session session = new Session(join.getGroup(), join.getNodeId(), link);
    try {
      if (!leads) {
        throw notLeader(number);
      }
      enter(session, JoinMember.parseFrom(join.getMember()), join.getFresh());
    } catch (InvalidProtocolBufferException e) {
      session.end(FlotillaException.invalid("member is not a JoinMember: " + e.getMessage()));
    } catch (FlotillaException e) {
      session.end(e);
    }
    return session;
  }

  private void enter(Session session, JoinMember wanted, boolean fresh) {
    GroupImage image = groups().get(session.group());
    MemberState known = image == null ? null : image.resumedBy(wanted);
    if (image != null
        && known != null
        && Subscriptions.same(known, wanted)
        && WorkGroups.isOfKind(image.state(), wanted)) {
      attach(session, known, !fresh);
    } else if (known != null) {
      enter(session, wanted, known.getMemberId(), !fresh);
    } else if (fresh) {
      String name = wanted.getClientId().isEmpty() ? "member" : wanted.getClientId();
      enter(session, wanted, name + "-" + idOf(wanted.getSessionToken()), false);
    } else {
      throw FlotillaException.fenced(
          "the membership has ended: its session timed out, or the member left");
    }
  }

  /** Deterministic, so that a repeated join creates no second member. */
  private static UUID idOf(String sessionToken) {
    return UUID.nameUUIDFromBytes(sessionToken.getBytes(StandardCharsets.UTF_8));
  }

  private void enter(Session session, JoinMember wanted, String memberId, boolean resumed) {
    JoinMember join =
        wanted.toBuilder()
            .setMemberId(memberId)
            .clearKnownTopics()
            .addAllKnownTopics(subscriptions.topics(metadata.get(), wanted.getTopicsList()))
            .build();
    var unused =
        log.apply(command(session.group(), join.getOwner()).setJoin(join).build())
            .whenComplete((outcome, fault) -> entered(session, join, resumed, fault));
  }

  private void entered(
      Session session, JoinMember join, boolean resumed, @Nullable Throwable fault) {
    if (fault != null) {
      GroupImage image = groups().get(session.group());
      session.end(
          InstanceFencing.ofJoin(
              GroupCoordinators.rejection(fault), join, image, sessions.keySet()));
      return;
    }
    MemberState member = member(session.group(), join.getMemberId());
    if (!leads || member == null) {
      session.end(notLeader(number));
    } else if (session.over()) {
      gone(session, member); // Ended while joining.
    } else {
      attach(session, member, resumed);
      if (session.leaves()) {
        remove(session);
      }
    }
  }

  private void attach(Session session, MemberState member, boolean resumed) {
    expiries.cancel(member.getMemberId());
    Session before = sessions.put(member.getMemberId(), session);
    if (before != null) {
      before.end(FlotillaException.fenced("the member is served by another stream now"));
    }
    GroupImage image = groups().get(session.group());
    if (image == null) {
      session.end(notLeader(number));
      return;
    }
    session.joined(
        SessionJoined.newBuilder()
            .setMemberId(member.getMemberId())
            .setSessionToken(member.getSessionToken())
            .setResumed(resumed)
            .setBornGeneration(image.state().getBornGeneration())
            .setSessionTimeoutMs(member.getSessionTimeoutMs())
            .build(),
        member);
    session.assign(Assignments.of(image, member));
  }

  /** Releases partitions. After a passing error the member's node reconnects, and asks again. */
  void release(Session session, List<Long> partitionIds) {
    ReleaseOwned.Builder release = ReleaseOwned.newBuilder().setMemberId(session.memberId());
    for (long id : partitionIds) {
      PartitionId partition = PartitionId.of(id);
      release.addPartitions(
          PartitionRef.newBuilder()
              .setTopicId(partition.topicId())
              .setPartition(partition.partition()));
    }
    var unused =
        log.apply(command(session.group(), session.owner()).setRelease(release).build())
            .whenComplete((outcome, fault) -> released(session, fault));
  }

  private void released(Session session, @Nullable Throwable fault) {
    FlotillaException why = fault == null ? null : GroupCoordinators.rejection(fault);
    // Other errors mean that the member is no longer in its group.
    if (why != null && ErrorClass.isTransient(why.reason())) {
      session.end(why);
      detach(session);
    }
  }

  /** Removes a member permanently. Its session is fenced after the removal. */
  void leave(Session session) {
    if (session.over() || session.leaves()) {
      return;
    }
    session.leave();
    if (sessions.get(session.memberId()) == session) { // otherwise still joining
      remove(session);
    }
  }

  private void remove(Session leaving) {
    var unused =
        remove(leaving.group(), leaving.memberId(), RemovalReason.REMOVAL_REASON_LEFT)
            .whenComplete(
                (outcome, fault) -> {
                  if (fault != null && sessions.remove(leaving.memberId(), leaving)) {
                    leaving.end(GroupCoordinators.rejection(fault)); // The node retries.
                  }
                });
  }

  /** A member's stream has ended. */
  void closed(Session session) {
    if (session.over()) {
      return;
    }
    session.broken();
    detach(session);
  }

  private void detach(Session session) {
    if (sessions.remove(session.memberId(), session)) {
      MemberState member = member(session.group(), session.memberId());
      if (leads && member != null) {
        gone(session, member);
      }
    }
  }

  private void gone(Session session, MemberState member) {
    GroupImage image = groups().get(session.group());
    if (session.leaves()) {
      var unused = remove(session.group(), member.getMemberId(), RemovalReason.REMOVAL_REASON_LEFT);
    } else if (image != null) {
      expireAfter(image, member, member.getSessionTimeoutMs());
    }
  }

  private void expireAfter(GroupImage image, MemberState member, long ms) {
    String name = image.state().getName();
    expiries.after(ms, member.getMemberId(), () -> expire(name, member.getMemberId()));
  }

  private void expire(String name, String memberId) {
    if (leads && !sessions.containsKey(memberId)) {
      LOG.info("member expires consumerGroup={} member={}", name, memberId);
      var unused = remove(name, memberId, RemovalReason.REMOVAL_REASON_EXPIRED);
    }
  }

  /** Removes a member. Retries after a failure, unless the member reconnects first. */
  private CompletableFuture<ConsumerGroupOutcome> remove(
      String name, String memberId, RemovalReason reason) {
    RemoveMember remove = RemoveMember.newBuilder().setMemberId(memberId).setReason(reason).build();
    MemberState row = member(name, memberId);
    return log.apply(command(name, row == null ? 0 : row.getOwner()).setRemove(remove).build())
        .whenComplete(
            (outcome, fault) -> {
              GroupImage image = groups().get(name);
              MemberState member = member(name, memberId);
              failedRemovals = fault == null ? 0 : failedRemovals + 1;
              if (fault != null && leads && image != null && member != null) {
                LOG.info("could not remove member={}; retrying: {}", memberId, fault.toString());
                expireAfter(image, member, PAUSE.afterMs(failedRemovals));
              }
            });
  }

  /** Notifies the members whose assignment has changed. */
  void changed(Collection<String> names) {
    if (!leads) {
      return;
    }
    for (Session session : List.copyOf(sessions.values())) {
      if (names.contains(session.group())) {
        notifyMember(session);
      }
    }
  }

  private void notifyMember(Session session) {
    GroupImage image = groups().get(session.group());
    MemberState member = member(session.group(), session.memberId());
    if (image != null && member != null) {
      session.assign(Assignments.of(image, member));
      return;
    }
    sessions.remove(session.memberId(), session);
    MemberState successor = image == null ? null : session.successorIn(image);
    session.end(
        successor == null
            ? FlotillaException.fenced("the member was removed from the group")
            : InstanceFencing.replacedBy(successor));
  }

  /** Applies topic changes to the consumer groups. */
  void refreshTopics() {
    if (leads) {
      updates.propose(metadata.get(), groups().values());
    }
  }

  /** Expires consumer groups, and topics in them, that have long been unused. */
  void forgetUnused(long unusedSinceMs) {
    if (!leads) {
      return;
    }
    for (GroupImage image : groups().values()) {
      String name = image.state().getName();
      ConsumerGroupCommand forget = GroupExpiryRules.command(image.state(), unusedSinceMs);
      if (forget != null) {
        LOG.info("removing expired state consumerGroup={} what={}", name, forget.getCommandCase());
        var unused =
            log.apply(forget.toBuilder().setOwner(image.state().getOwner()).build())
                .whenComplete(
                    (outcome, fault) -> {
                      if (fault != null) {
                        LOG.info("could not expire consumerGroup={}: {}", name, fault.toString());
                      }
                    });
      }
    }
  }

  private @Nullable MemberState member(String name, String memberId) {
    GroupImage image = groups().get(name);
    return image == null ? null : image.members().get(memberId);
  }

  private static ConsumerGroupCommand.Builder command(String name, long owner) {
    return ConsumerGroupCommand.newBuilder().setGroup(name).setOwner(owner);
  }
}
