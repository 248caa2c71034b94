package io.flotilla.node.coordinator.group;

import com.google.common.collect.Sets;
import io.flotilla.node.core.group.GroupImage;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.model.KafkaRefusal;
import io.flotilla.node.model.Owners;
import io.flotilla.node.model.PartitionId;
import io.flotilla.proto.internal.v1.KafkaCallRequest;
import io.flotilla.proto.internal.v1.KafkaCallResponse;
import io.flotilla.proto.internal.v1.KafkaConsumerHeartbeat;
import io.flotilla.proto.state.v1.ConsumerGroupCommand;
import io.flotilla.proto.state.v1.KafkaGroup;
import io.flotilla.proto.state.v1.MemberState;
import io.flotilla.proto.state.v1.OwnedPartition;
import io.flotilla.proto.state.v1.ReleaseOwned;
import io.flotilla.proto.state.v1.RemovalReason;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A group of Kafka's consumer protocol (KIP-848). The state machine assigns, as for gRPC members.
 * This class turns heartbeats into its commands, and keeps the sessions. Each member is told the
 * group's epoch, and may present any epoch since it joined. Confined to flotilla-coordinator.
 */
final class ConsumerProtocolGroup implements LiveGroup {
  private static final Logger LOG = LoggerFactory.getLogger(ConsumerProtocolGroup.class);

  static final int SESSION_TIMEOUT_MS = 45_000;
  private static final int HEARTBEAT_MS = 3_000;
  private static final int REBALANCING_HEARTBEAT_MS = 500;
  private static final int LEAVE = -1;
  private static final int PAUSE = -2;

  /** One membership. */
  private static final class Heard {
    final int firstEpoch;

    /** The partitions that the member may know to be its own, and since which epoch. */
    final Map<PartitionId, Integer> told = new HashMap<>();

    @Nullable Set<PartitionId> lastSent;
    long expiresMs;
    long releaseByMs = Long.MAX_VALUE;
    boolean removing;
    int node;

    Heard(MemberState row, long expiresMs) {
      this.firstEpoch = row.getKafka().getFirstEpoch();
      this.expiresMs = expiresMs;
    }
  }

  private final String name;
  private final GroupShard shard;
  private final Runnable wake;
  private final ConsumerJoins joins;
  private final Map<String, Heard> sessions = new HashMap<>(); // by member id
  private int joining;

  ConsumerProtocolGroup(String name, GroupShard shard, Runnable wake) {
    this.name = name;
    this.shard = shard;
    this.wake = wake;
    this.joins = new ConsumerJoins(name, shard);
  }

  private Map<String, MemberState> members() {
    GroupImage image = shard.image(name);
    boolean ours =
        image != null && image.state().hasKafka() && !image.state().getKafka().getClassic();
    return image != null && ours ? image.members() : Map.of();
  }

  /** Another coordinator may have told a member of all its partitions. */
  private Heard session(MemberState row) {
    Heard heard = sessions.get(row.getMemberId());
    if (heard == null || heard.firstEpoch != row.getKafka().getFirstEpoch()) {
      heard = new Heard(row, shard.nowMs() + SESSION_TIMEOUT_MS + GroupShard.FAIL_OVER.toMillis());
      for (PartitionId id : owned(row)) {
        heard.told.put(id, heard.firstEpoch);
      }
      sessions.put(row.getMemberId(), heard);
    }
    return heard;
  }

  /** The member that sends the request, or a refusal. Only its own user can use its id. */
  MemberState sender(KafkaCallRequest request) {
    MemberState row = members().get(request.getMemberId());
    if (row == null || !Owners.mayUse(request.getOwner(), row.getOwner())) {
      throw LiveGroup.unknownMember();
    }
    return row;
  }

  CompletableFuture<KafkaCallResponse> heartbeat(KafkaCallRequest request) {
    int epoch = request.getGeneration();
    if (epoch == 0) {
      return join(request);
    }
    MemberState row = sender(request);
    if (epoch == LEAVE || epoch == PAUSE) {
      return leave(request, row);
    }
    if (!isCurrent(row, epoch)) {
      throw KafkaRefusal.FENCED_MEMBER_EPOCH.because("the member never had epoch " + epoch);
    }
    Heard heard = extend(row, request);
    return joins
        .update(row, request)
        .thenCompose(done -> release(sender(request), heard, request))
        .thenApply(done -> reply(request));
  }

  private boolean isCurrent(MemberState row, int epoch) {
    return !row.getKafka().getPaused()
        && epoch >= row.getKafka().getFirstEpoch()
        && epoch <= epoch();
  }

  private int epoch() {
    GroupImage image = shard.image(name);
    return image == null ? 0 : image.state().getKafka().getGeneration();
  }

  private Heard extend(MemberState row, KafkaCallRequest request) {
    Heard heard = session(row);
    heard.expiresMs = shard.nowMs() + SESSION_TIMEOUT_MS;
    heard.node = request.getNodeId();
    return heard;
  }

  private CompletableFuture<KafkaCallResponse> join(KafkaCallRequest request) {
    joining++;
    return joins
        .join(request)
        .whenComplete(
            (done, fault) -> {
              joining--;
              wake.run();
            })
        .thenApply(
            done -> {
              extend(sender(request), request).told.clear();
              return reply(request);
            });
  }

  private CompletableFuture<KafkaCallResponse> leave(KafkaCallRequest request, MemberState row) {
    CompletableFuture<?> left;
    if (request.getGeneration() == PAUSE && !row.getInstanceId().isEmpty()) {
      extend(row, request).node = 0;
      left = joins.pause(row);
    } else {
      left = shard.remove(name, row, RemovalReason.REMOVAL_REASON_LEFT);
    }
    KafkaCallResponse.Builder response =
        KafkaCallResponse.newBuilder().setMemberId(row.getMemberId());
    response.getGroupBuilder().setGeneration(request.getGeneration());
    return left.thenApply(done -> response.build());
  }

  /** Releases the revoked partitions that the member no longer lists, or never heard of. */
  private CompletableFuture<?> release(MemberState row, Heard heard, KafkaCallRequest request) {
    KafkaConsumerHeartbeat beat = request.getConsumerHeartbeat();
    Set<Long> listed = new HashSet<>(beat.getOwnedList());
    ConsumerGroupCommand.Builder command = ConsumerGroupCommand.newBuilder();
    ReleaseOwned.Builder release = command.getReleaseBuilder().setMemberId(row.getMemberId());
    for (PartitionId id : Sets.difference(owned(row), target(row))) {
      if (beat.getListsOwned() ? !listed.contains(id.toLong()) : !heard.told.containsKey(id)) {
        heard.told.remove(id); // If the command fails, the next heartbeat repeats it.
        release.addPartitionsBuilder().setTopicId(id.topicId()).setPartition(id.partition());
      }
    }
    return release.getPartitionsCount() == 0
        ? CompletableFuture.completedFuture(null)
        : shard.propose(name, row.getOwner(), command);
  }

  private KafkaCallResponse reply(KafkaCallRequest request) {
    MemberState row = sender(request);
    Heard heard = session(row);
    Set<PartitionId> owned = owned(row);
    Set<PartitionId> assigned = new TreeSet<>(Sets.intersection(owned, target(row)));
    int epoch = epoch();
    heard.told.keySet().retainAll(owned);
    assigned.forEach(id -> heard.told.putIfAbsent(id, epoch));
    if (assigned.size() == owned.size()) {
      heard.releaseByMs = Long.MAX_VALUE;
    } else if (heard.releaseByMs == Long.MAX_VALUE) {
      heard.releaseByMs = shard.nowMs() + row.getKafka().getRebalanceTimeoutMs();
      wake.run();
    }
    GroupImage image = shard.image(name);
    KafkaCallResponse.Builder response =
        KafkaCallResponse.newBuilder()
            .setMemberId(row.getMemberId())
            .setGroup(KafkaGroup.newBuilder().setGeneration(epoch))
            .setHeartbeatIntervalMs(
                image != null && image.isRebalancing() ? REBALANCING_HEARTBEAT_MS : HEARTBEAT_MS);
    KafkaConsumerHeartbeat beat = request.getConsumerHeartbeat();
    List<Long> ids = assigned.stream().map(PartitionId::toLong).toList();
    // After a lost response, a client sends all fields.
    if (!assigned.equals(heard.lastSent)
        || beat.hasRebalanceTimeoutMs()
        || (beat.getListsOwned()
            && !new HashSet<>(ids).equals(new HashSet<>(beat.getOwnedList())))) {
      heard.lastSent = assigned;
      response.setListsAssigned(true).addAllAssigned(ids);
    }
    return response.build();
  }

  private static Set<PartitionId> owned(MemberState row) {
    return row.getOwnedList().stream()
        .map(one -> new PartitionId(one.getTopicId(), one.getPartition()))
        .collect(Collectors.toSet());
  }

  private static Set<PartitionId> target(MemberState row) {
    return row.getTargetList().stream()
        .map(one -> new PartitionId(one.getTopicId(), one.getPartition()))
        .collect(Collectors.toSet());
  }

  /** The generations in which these members got their partitions, by {@link PartitionId#toLong}. */
  static Map<Long, Long> generations(Collection<MemberState> members) {
    Map<Long, Long> generations = new HashMap<>();
    for (MemberState member : members) {
      for (OwnedPartition one : member.getOwnedList()) {
        generations.put(
            new PartitionId(one.getTopicId(), one.getPartition()).toLong(), one.getGeneration());
      }
    }
    return generations;
  }

  /** A member may commit in its own partitions, and in those without an owner. */
  @Override
  public List<Long> commit(KafkaCallRequest request, GroupImage stored) {
    MemberState row = sender(request);
    int epoch = request.getGeneration();
    if (!isCurrent(row, epoch)) {
      throw KafkaRefusal.STALE_MEMBER_EPOCH.because("the member never had epoch " + epoch);
    }
    Heard heard = session(row);
    List<Long> ids = request.getCommit().getPartitionIdsList();
    Map<Long, Long> own = generations(List.of(row));
    Map<Long, Long> all =
        own.keySet().containsAll(ids) ? own : generations(stored.members().values());
    List<Long> generations = new ArrayList<>();
    for (long id : ids) {
      // A lower epoch is from an earlier time in which the member had the partition.
      boolean owns = own.containsKey(id) && epoch >= heard.told.getOrDefault(PartitionId.of(id), 0);
      generations.add(
          owns || !all.containsKey(id) ? all.getOrDefault(id, stored.state().getGeneration()) : 0);
    }
    return generations;
  }

  @Override
  public long advance() {
    Map<String, MemberState> members = members();
    sessions.keySet().retainAll(members.keySet());
    long next = Long.MAX_VALUE;
    for (MemberState row : members.values()) {
      Heard heard = session(row);
      if (heard.releaseByMs != Long.MAX_VALUE && target(row).containsAll(owned(row))) {
        heard.releaseByMs = Long.MAX_VALUE;
      }
      long due = Math.min(heard.expiresMs, heard.releaseByMs);
      if (due > shard.nowMs()) {
        next = Math.min(next, due);
      } else if (!heard.removing) {
        expire(row, heard);
      }
    }
    return next;
  }

  private void expire(MemberState row, Heard heard) {
    LOG.info("member expires consumerGroup={} member={}", name, row.getMemberId());
    heard.removing = true;
    var unused =
        shard
            .remove(name, row, RemovalReason.REMOVAL_REASON_EXPIRED)
            .whenComplete(
                (done, fault) -> {
                  if (fault != null) {
                    LOG.info(
                        "could not remove member={}; retrying: {}",
                        row.getMemberId(),
                        fault.toString());
                    heard.removing = false;
                    heard.releaseByMs = Long.MAX_VALUE;
                    heard.expiresMs = shard.nowMs() + GroupShard.RETRY_MS;
                  }
                  wake.run();
                });
  }

  @Override
  public boolean isUnused() {
    return joining == 0 && members().isEmpty();
  }

  /** Heartbeats wait only for proposals, which fail by themselves. */
  @Override
  public void abandon(FlotillaException why) {
    sessions.clear();
  }

  @Override
  public GroupImage describe(GroupImage stored) {
    return stored;
  }

  @Override
  public boolean isCompleting() {
    return false;
  }

  @Override
  public Presence presence(String memberId) {
    Heard heard = sessions.get(memberId);
    return heard == null
        ? Presence.NONE
        : Presence.of(heard.node, heard.expiresMs - shard.nowMs(), SESSION_TIMEOUT_MS);
  }
}
