package io.flotilla.node.coordinator.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.primitives.Bytes;
import com.google.protobuf.ByteString;
import io.flotilla.node.coordinator.CoordinatorNode;
import io.flotilla.node.core.group.Groups;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.model.KafkaRefusal;
import io.flotilla.node.model.PartitionId;
import io.flotilla.proto.internal.v1.KafkaCallRequest;
import io.flotilla.proto.internal.v1.KafkaCallResponse;
import io.flotilla.proto.state.v1.MemberState;
import io.flotilla.retry.ErrorClass;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Models of Kafka's consumers share a group. No partition may ever be with two of them. */
class MixedGroupTest extends CoordinatorFixture {

  private static final int PARTITIONS = 7;

  enum Kind {
    EAGER,
    COOPERATIVE,
    CONSUMER
  }

  private final Random random = new Random(1);
  private final List<Client> clients = new ArrayList<>();
  private String assignor = "sticky";

  MixedGroupTest() {
    metadata = CoordinatorNode.topics(1, PARTITIONS, 0);
  }

  private static long id(int partition) {
    return new PartitionId(1, partition).toLong();
  }

  private final class Client {
    final Kind kind;
    final String instance;
    final Set<Integer> owned = new TreeSet<>();
    Set<Integer> assigned = Set.of();
    String member = "";
    int generation;
    Runnable next;

    Client(Kind kind, String instance) {
      this.kind = kind;
      this.instance = instance;
      next = kind == Kind.CONSUMER ? this::beat : this::join;
    }

    KafkaCallRequest.Builder request() {
      return KafkaCallRequest.newBuilder()
          .setGroup(Groups.GROUP)
          .setMemberId(member)
          .setInstanceId(instance)
          .setGeneration(generation);
    }

    /** The response takes a step of its own. */
    void send(KafkaCallRequest.Builder request, Consumer<KafkaCallResponse> then) {
      var response = node.groups.call(request.build());
      next =
          () -> {
            if (response.isCompletedExceptionally()) {
              refused(response.handle((none, fault) -> GroupShard.rejection(fault)).join());
            } else if (response.isDone()) {
              then.accept(response.join());
            }
          };
    }

    void refused(FlotillaException why) {
      next = kind == Kind.CONSUMER ? this::beat : this::join;
      if (KafkaRefusal.UNKNOWN_MEMBER_ID.isIn(why) || KafkaRefusal.ILLEGAL_GENERATION.isIn(why)) {
        owned.clear();
        member = KafkaRefusal.UNKNOWN_MEMBER_ID.isIn(why) ? "" : member;
      } else if (!ErrorClass.isTransient(why.reason())
          && !String.valueOf(KafkaRefusal.nameIn(why)).endsWith("IN_PROGRESS")) {
        throw why;
      }
    }

    void take(Stream<Integer> partitions) {
      assigned = partitions.collect(Collectors.toSet());
      owned.addAll(assigned);
      assertThat(clients)
          .allMatch(one -> one.equals(this) || Collections.disjoint(one.owned, owned));
    }

    void beat() {
      owned.retainAll(assigned);
      member = member.isEmpty() ? "c" + random.nextLong() : member;
      var request = request();
      var beat = request.getConsumerHeartbeatBuilder().addNames("t1").addTopics("t1");
      beat.setRebalanceTimeoutMs(60_000).setListsOwned(true);
      owned.forEach(one -> beat.addOwned(id(one)));
      send(
          request,
          response -> {
            generation = response.getGroup().getGeneration();
            take(response.getAssignedList().stream().map(one -> PartitionId.of(one).partition()));
            next = this::beat;
          });
    }

    void join() {
      owned.retainAll(kind == Kind.EAGER ? Set.of() : assigned);
      var request = request();
      var join = request.getJoinBuilder().setProtocolType("consumer").setIdRequired(true);
      join.addOwnedBuilder().setTopic("t1").addAllPartitions(owned);
      var kafka =
          join.getMemberBuilder().addTopics("t1").setSessionTimeoutMs(10_000).getKafkaBuilder();
      kafka
          .setRebalanceTimeoutMs(60_000)
          .addProtocolsBuilder()
          .setName(assignor)
          .setMetadata(ByteString.copyFrom(Bytes.toArray(owned)));
      send(
          request,
          joined -> {
            member = joined.getMemberId();
            generation = joined.getGroup().getGeneration();
            next = joined.getIdRequired() ? this::join : () -> sync(joined.getMembersList());
          });
    }

    /** A leader gives out no partition that another member lists. */
    void sync(List<MemberState> joined) {
      var request = request();
      var sync = request.getSyncBuilder();
      var all = joined.stream().sorted(Comparator.comparing(MemberState::getMemberId)).toList();
      for (int i = 0; i < all.size(); i++) {
        MemberState to = all.get(i);
        List<Integer> share =
            IntStream.iterate(i, one -> one < PARTITIONS, one -> one + all.size())
                .filter(
                    one ->
                        all.stream()
                            .allMatch(
                                any ->
                                    any.equals(to)
                                        || numbers(any.getKafka().getProtocols(0).getMetadata())
                                            .noneMatch(has -> has == one)))
                .boxed()
                .toList();
        sync.addAssignmentsBuilder()
            .setMemberId(to.getMemberId())
            .setAssignment(ByteString.copyFrom(Bytes.toArray(share)))
            .addTopicsBuilder()
            .setTopic("t1")
            .addAllPartitions(share);
      }
      send(
          request,
          synced -> {
            take(
                synced.getListsAssigned()
                    ? synced.getPartitionsList().stream()
                        .flatMap(one -> one.getPartitionsList().stream())
                    : numbers(synced.getMember().getAssignment()));
            next = owned.equals(assigned) ? this::heartbeat : this::join;
          });
    }

    void heartbeat() {
      send(request().setHeartbeat(true), response -> next = this::heartbeat);
    }

    List<Long> commit() {
      var request = request();
      owned.forEach(one -> request.getCommitBuilder().addPartitionIds(id(one)));
      return node.groups.call(request.build()).join().getGenerationsList();
    }

    void stop() {
      clients.remove(this);
      var request = request();
      if (kind == Kind.CONSUMER) {
        request.setGeneration(instance.isEmpty() ? -1 : -2).getConsumerHeartbeatBuilder();
        send(request, response -> {});
      } else if (instance.isEmpty()) {
        send(request.setLeave(true), response -> {});
      }
    }
  }

  private static Stream<Integer> numbers(ByteString bytes) {
    return Bytes.asList(bytes.toByteArray()).stream().map(Byte::intValue);
  }

  private Client start(Kind kind, String instance) {
    Client client = new Client(kind, instance);
    clients.add(client);
    return client;
  }

  private void run(int steps) {
    for (int i = 0; i < steps; i++) {
      clients.stream().filter(one -> random.nextBoolean()).forEach(one -> one.next.run());
      pass(100);
    }
  }

  @Test
  void membersChangeTheirProtocolAtRandomAlsoDuringRebalancesAndFailovers() {
    List.of("", "", "static").forEach(instance -> start(Kind.COOPERATIVE, instance));
    for (int round = 0; round < 20; round++) {
      for (int change = 0; change < 5; change++) {
        Client old = clients.get(random.nextInt(clients.size()));
        old.stop();
        start(Kind.values()[random.nextInt(3)], old.instance);
        run(random.nextInt(30));
        if (random.nextInt(10) == 0) {
          failOver();
        }
      }
      for (int i = 0;
          i < 60
              && !clients.stream()
                  .map(one -> one.member)
                  .collect(Collectors.toSet())
                  .equals(shard().members(Groups.GROUP).keySet());
          i++) {
        run(10); // A member that could not leave must expire.
      }
      run(150);

      assertThat(clients).as("round " + round).flatMap(one -> one.owned).hasSize(PARTITIONS);
      assertThat(clients).allMatch(one -> one.owned.size() >= 2 && !one.commit().contains(0L));
      assertThat(shard().kafka.groups().get(Groups.GROUP) instanceof ClassicGroup)
          .isEqualTo(clients.stream().noneMatch(one -> one.kind == Kind.CONSUMER));
    }
  }

  @Test
  void aPartitionThatIsBeingRevokedAtTheConversionWaitsForItsOwner() {
    Client slow = start(Kind.COOPERATIVE, "");
    run(50);
    start(Kind.COOPERATIVE, "");
    for (int i = 0; i < 200 && slow.owned.equals(slow.assigned); i++) {
      run(1);
    }
    Runnable revoke = slow.next;
    slow.next = () -> {};

    Client added = start(Kind.CONSUMER, "");
    run(50);
    assertThat(slow.owned).hasSize(PARTITIONS);
    assertThat(added.owned).isEmpty();

    slow.next = revoke;
    run(150);
    assertThat(added.owned).hasSizeBetween(2, 3);
  }

  @Test
  void aSlowCooperativeMemberHasItsRebalanceTimeoutForEachJoin() {
    Client slow = start(Kind.COOPERATIVE, "");
    start(Kind.CONSUMER, "");
    run(100);
    start(Kind.CONSUMER, "");
    start(Kind.CONSUMER, "");
    process(slow, 40);
    slow.join();
    for (int i = 0; i < 200 && slow.owned.equals(slow.assigned); i++) {
      run(1);
    }
    process(slow, 40);
    assertThat(shard().members(Groups.GROUP)).containsKey(slow.member);

    clients.remove(slow); // It never releases.
    process(slow, 30);
    assertThat(clients).flatMap(one -> one.owned).hasSize(PARTITIONS);
  }

  /** Between two polls, a classic member only sends heartbeats. */
  private void process(Client client, int seconds) {
    for (int i = 0; i < seconds; i++) {
      client.heartbeat();
      client.next = () -> {};
      run(10);
    }
  }

  @Test
  void aGroupWhoseAssignmentsHaveOtherDataKeepsItsProtocolAndItsOfflinePartitions() {
    assignor = "stream";
    node.outageMs.put(id(0), 5_000L);
    Client streams = start(Kind.COOPERATIVE, "");
    run(50);
    start(Kind.CONSUMER, "");

    assertThatThrownBy(() -> run(50)).hasMessageContaining("stop them all");
    assertThat(streams.owned).hasSize(PARTITIONS);
  }

  @ParameterizedTest
  @EnumSource
  void aMemberThatCannotCommitForLongLosesTheOfflinePartitionUntilItIsBack(Kind kind) {
    Client client = start(kind, "");
    run(500);
    node.outageMs.put(id(0), KafkaCoordinator.COMMIT_PATIENCE_MS - 1);
    client.commit();
    run(50);
    assertThat(client.commit()).hasSize(PARTITIONS).doesNotContain(0L);

    node.outageMs.put(id(0), KafkaCoordinator.COMMIT_PATIENCE_MS);
    client.commit();
    assertThat(client.commit()).containsOnlyOnce(0L);
    run(50);
    assertThat(client.owned).hasSize(PARTITIONS - 1).doesNotContain(0);

    failOver(); // The next coordinator sees no outage.
    run(50);
    assertThat(client.owned).hasSize(PARTITIONS);
  }
}
