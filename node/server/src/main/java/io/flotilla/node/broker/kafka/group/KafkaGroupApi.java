package io.flotilla.node.broker.kafka.group;

import com.google.protobuf.ByteString;
import io.flotilla.node.broker.access.Admission;
import io.flotilla.node.broker.command.TransactionCalls;
import io.flotilla.node.broker.command.TransactionalWriter;
import io.flotilla.node.broker.group.GroupCalls;
import io.flotilla.node.broker.group.GroupChanges;
import io.flotilla.node.broker.group.GroupDescriber;
import io.flotilla.node.broker.group.OffsetRouting;
import io.flotilla.node.broker.request.Caller;
import io.flotilla.node.broker.request.RequestContext;
import io.flotilla.node.broker.request.Retrying;
import io.flotilla.node.coordinator.group.GroupCoordinators;
import io.flotilla.node.model.Coordinators;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.model.Messages;
import io.flotilla.node.router.Router;
import io.flotilla.proto.internal.v1.GroupSnapshot;
import io.flotilla.proto.internal.v1.KafkaCallRequest;
import io.flotilla.proto.internal.v1.KafkaCallResponse;
import io.flotilla.proto.internal.v1.ReadGroupsRequest;
import io.flotilla.proto.state.v1.ConsumerGroupState;
import io.flotilla.proto.state.v1.MemberState;
import io.flotilla.proto.state.v1.OffsetState;
import io.flotilla.proto.state.v1.TransactionCommand;
import io.flotilla.proto.types.v1.Operation;
import io.flotilla.proto.types.v1.Resource;
import io.flotilla.proto.v1.DeleteGroupRequest;
import io.flotilla.proto.v1.DeleteGroupResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Consumer groups for Kafka clients: their members, their offsets, and what Kafka's tools show.
 * Errors that only they know are those of {@link KafkaRefusal}. Thread-safe.
 *
 * <p>With {@code forward}, this node also serves groups that another node coordinates. Otherwise it
 * rejects them, and the client asks for their coordinator.
 */
public final class KafkaGroupApi {

  /**
   * Who asks for offsets.
   *
   * @param member whether a member has used its connection
   */
  public record Asker(String clientId, boolean member) {}

  private static final int PAGE = 1_000;

  /**
   * A committed offset, or one to commit.
   *
   * @param topic its name; if a request has a topic id, any text that stands for that
   * @param topicId 0 = the name counts; negative = an id of another cluster
   * @param state null if there is none
   * @param failure TRANSACTION_PENDING after a read if a transaction may still replace the state
   */
  public record Offset(
      String topic,
      int topicId,
      int partition,
      @Nullable OffsetState state,
      @Nullable FlotillaException failure) {

    public Offset with(@Nullable OffsetState found, @Nullable FlotillaException why) {
      return new Offset(topic, topicId, partition, found, why);
    }
  }

  /**
   * A group, without the topics that the caller may not describe. The bytes of the classic protocol
   * stay as they are.
   *
   * @param members empty in lists
   * @param allowed what the caller may do with it; empty in lists
   */
  public record Group(
      ConsumerGroupState state,
      List<MemberState> members,
      boolean isEmpty,
      boolean isRebalancing,
      boolean isCompleting,
      List<Operation> allowed) {}

  private final Router router;
  private final GroupCalls groups;
  private final KafkaCalls calls;
  private final KafkaMembers members;
  private final KafkaCommits commits;
  private final KafkaFetches offsets;
  private final GroupChanges changes;

  public KafkaGroupApi(
      Router router,
      GroupCalls groups,
      OffsetRouting routing,
      GroupCoordinators coordinators,
      TransactionCalls transactions) {
    this.router = router;
    this.groups = groups;
    this.calls = new KafkaCalls(router, groups, coordinators);
    this.members = new KafkaMembers(router, calls, new TopicRegexes());
    this.commits = new KafkaCommits(router, calls, routing, transactions);
    this.offsets = new KafkaFetches(router, calls, routing);
    this.changes =
        new GroupChanges(router, groups, new GroupDescriber(router, groups, routing), routing);
  }

  public static <T> CompletableFuture<T> serve(
      Admission call,
      Operation operation,
      String group,
      Function<RequestContext, CompletableFuture<T>> work) {
    return call.serveParts((context, quota) -> {
      KafkaCalls.authorize(operation, group, context.caller());
      return work.apply(context);
    });
  }

  /**
   * The node that coordinates a group. Creates the coordinators, and waits briefly for a leader.
   */
  public CompletableFuture<Integer> findCoordinator(Admission call, String group) {
    return serve(
        call,
        Operation.OPERATION_DESCRIBE,
        group,
        context -> groups.findLeader(Coordinators.of(group), context));
  }

  /** Serves a join, a sync, a heartbeat or a request to leave. */
  public CompletableFuture<KafkaCallResponse> callAsMember(
      Admission call, KafkaCallRequest request, boolean forward) {
    return serve(
        call,
        Operation.OPERATION_READ,
        request.getGroup(),
        context -> members.call(request.toBuilder(), forward, context));
  }

  /**
   * Commits offsets. The results are in their order.
   *
   * @param sender the group, the member and its generation
   */
  public CompletableFuture<List<Offset>> commitKafkaOffsets(
      Admission call, KafkaCallRequest sender, List<Offset> wanted, boolean forward) {
    return serve(
        call,
        Operation.OPERATION_READ,
        sender.getGroup(),
        context -> commits.commit(sender, null, wanted, forward, context));
  }

  /**
   * Like {@link #commitKafkaOffsets}, but the offsets count only if the transaction commits.
   *
   * @param transaction the transactional id, the producer, and the mode in which to add partitions
   */
  public CompletableFuture<List<Offset>> commitInTransaction(
      Admission call,
      KafkaCallRequest sender,
      TransactionCommand transaction,
      List<Offset> wanted,
      boolean forward) {
    var writer =
        new TransactionalWriter(
            transaction.getName(), transaction.getProducer(), transaction.getAdd().getMode());
    return call.serveParts((context, quota) -> {
      TransactionalWriter.authorize(writer.name(), context.caller());
      KafkaCalls.authorize(Operation.OPERATION_READ, sender.getGroup(), context.caller());
      return new Retrying(context.asking(TransactionalWriter.WAIT_MAX), false)
          .run(() -> {
            groups.requireNoOtherLeader(Coordinators.of(sender.getGroup()), forward);
            return commits.commit(sender, writer, wanted, forward, context);
          });
    });
  }

  /**
   * Reads committed offsets, with all commits that were acknowledged before.
   *
   * @param wanted null for all that exist
   * @param stable false allows an older offset from a leader that was replaced a moment ago
   */
  public CompletableFuture<List<Offset>> fetchKafkaOffsets(
      Admission call,
      String group,
      @Nullable List<Offset> wanted,
      boolean stable,
      boolean forward,
      Asker asker) {
    return serve(
        call,
        Operation.OPERATION_DESCRIBE,
        group,
        context ->
            wanted == null
                ? offsets.fetchAll(group, stable, forward, context)
                : offsets.fetch(group, wanted, stable, forward, asker, context));
  }

  /** Deletes offsets in the request's topic. Returns those of the partitions that do not exist. */
  public CompletableFuture<Set<Integer>> deleteKafkaOffsets(
      Admission call, DeleteGroupRequest request, List<Integer> partitions) {
    Set<Integer> missing = ConcurrentHashMap.newKeySet();
    return call.serve(
            request,
            context -> {
              KafkaCalls.checkName(request.getGroup());
              return router
                  .topics()
                  .find(request.getTopic(), 0, partitions, context.account())
                  .thenCompose(topic -> {
                    Set<Integer> existing = new TreeSet<>();
                    partitions.forEach(one ->
                        (one >= 0 && one < topic.partitionCount() ? existing : missing).add(one));
                    return changes.deleteOffsets(request, topic, existing, context);
                  })
                  .thenApply(done -> DeleteGroupResponse.getDefaultInstance());
            })
        .thenApply(done -> missing);
  }

  /** Fails with GROUP_NOT_FOUND if the group does not exist. */
  public CompletableFuture<Group> describeKafkaGroup(Admission call, String group) {
    return serve(
        call,
        Operation.OPERATION_DESCRIBE,
        group,
        context ->
            context.compute(groups.readMembers(group, context), found -> visible(found, context)));
  }

  private static Group visible(GroupSnapshot snapshot, RequestContext context) {
    context.account().reserve(4L * snapshot.getSerializedSize());
    Caller caller = context.caller();
    Predicate<String> seen = caller::maySeeTopic;
    ConsumerGroupState whole = GroupDescriber.state(snapshot);
    ConsumerGroupState.Builder state =
        whole.toBuilder().clearTopics().clearLeft().clearEvents().clearSubscriptions();
    whole.getTopicsList().stream()
        .filter(topic -> seen.test(topic.getName()))
        .forEach(state::addTopics);
    List<MemberState> rows = new ArrayList<>();
    for (ByteString bytes : snapshot.getMembersList()) {
      MemberState row = Messages.parse(MemberState.parser(), bytes, "a member");
      MemberState.Builder shown =
          row.toBuilder().clearSessionToken().clearTopics().clearDeniedTopics();
      row.getTopicsList().stream().filter(seen).forEach(shown::addTopics);
      if (row.hasKafka()) {
        shown
            .getKafkaBuilder()
            .clearNames()
            .addAllNames(row.getKafka().getNamesList().stream().filter(seen).toList());
      }
      rows.add(shown.build());
    }
    List<Operation> allowed =
        Stream.of(
                Operation.OPERATION_READ, Operation.OPERATION_DELETE, Operation.OPERATION_DESCRIBE)
            .filter(operation -> caller.may(operation, Resource.RESOURCE_GROUP, whole.getName()))
            .toList();
    return new Group(
        state.build(),
        rows,
        rows.isEmpty(),
        snapshot.getRebalancing(),
        snapshot.getCompleting(),
        allowed);
  }

  /**
   * The groups that this node coordinates and that the caller may describe. Clients ask each node.
   * Fails while a coordinator has no leader, since no node would list its groups.
   */
  public CompletableFuture<List<Group>> listKafkaGroups(Admission call, boolean forward) {
    return call.serveParts((context, quota) -> {
      List<Group> found = new ArrayList<>();
      CompletableFuture<?> done =
          router.topics().showing(image -> image.hiddenTopic() != null, context.account());
      for (int i = 0; i < Coordinators.COUNT; i++) {
        int number = i;
        done =
            done.thenCompose(before ->
                isListed(number, forward)
                    ? list(number, "", found, context)
                    : CompletableFuture.completedFuture(null));
      }
      return done.thenApply(all -> found);
    });
  }

  private boolean isListed(int coordinator, boolean forward) {
    if (router.image().hiddenTopic() == null) {
      return false;
    }
    int leader = groups.leaderOf(coordinator);
    if (leader == 0) {
      throw FlotillaException.notLeader("coordinator " + coordinator + " has no leader", null);
    }
    return forward || leader == router.nodeId();
  }

  private CompletableFuture<Void> list(
      int coordinator, String after, List<Group> found, RequestContext context) {
    var request = ReadGroupsRequest.newBuilder().setCoordinator(coordinator).setAfter(after);
    return groups
        .read(request.setLimit(PAGE).setBrief(true).build(), context)
        .thenComposeAsync(
            page -> {
              String last = after;
              for (GroupSnapshot one : page) {
                ConsumerGroupState state = GroupDescriber.state(one);
                last = state.getName();
                if (context.caller().mayListGroup(last)) {
                  context.account().reserve(256 + 2L * one.getSerializedSize());
                  found.add(
                      new Group(
                          state,
                          List.of(),
                          one.getMemberCount() == 0,
                          one.getRebalancing(),
                          one.getCompleting(),
                          List.of()));
                }
              }
              return page.size() < PAGE
                  ? CompletableFuture.completedFuture(null)
                  : list(coordinator, last, found, context);
            },
            context.account());
  }
}
