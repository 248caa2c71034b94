package io.flotilla.node.kafka.group;

import com.google.common.base.Strings;
import io.flotilla.kafka.wire.Uuid;
import io.flotilla.kafka.wire.message.OffsetCommitRequestData;
import io.flotilla.kafka.wire.message.OffsetCommitResponseData;
import io.flotilla.kafka.wire.message.OffsetFetchRequestData;
import io.flotilla.kafka.wire.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import io.flotilla.kafka.wire.message.OffsetFetchResponseData;
import io.flotilla.kafka.wire.message.OffsetFetchResponseData.OffsetFetchResponseGroup;
import io.flotilla.kafka.wire.message.OffsetFetchResponseData.OffsetFetchResponsePartitions;
import io.flotilla.kafka.wire.message.TxnOffsetCommitRequestData;
import io.flotilla.kafka.wire.message.TxnOffsetCommitResponseData;
import io.flotilla.kafka.wire.message.TxnOffsetCommitResponseData.TxnOffsetCommitResponsePartition;
import io.flotilla.kafka.wire.message.TxnOffsetCommitResponseData.TxnOffsetCommitResponseTopic;
import io.flotilla.kafka.wire.protocol.ApiKeys;
import io.flotilla.kafka.wire.protocol.Errors;
import io.flotilla.kafka.wire.requests.OffsetFetchResponse;
import io.flotilla.node.broker.kafka.cluster.TopologyApi;
import io.flotilla.node.broker.kafka.group.KafkaGroupApi;
import io.flotilla.node.broker.kafka.group.KafkaGroupApi.Offset;
import io.flotilla.node.broker.request.StatusMapper;
import io.flotilla.node.kafka.call.Api;
import io.flotilla.node.kafka.call.Call;
import io.flotilla.node.kafka.call.KafkaErrors;
import io.flotilla.node.kafka.call.TopicIds;
import io.flotilla.node.kafka.transaction.TransactionSteps;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.model.LeaderEpochs;
import io.flotilla.proto.internal.v1.KafkaCallRequest;
import io.flotilla.proto.state.v1.AddMode;
import io.flotilla.proto.state.v1.OffsetState;
import io.flotilla.proto.state.v1.TransactionCommand;
import io.flotilla.proto.types.v1.ErrorReason;
import io.flotilla.proto.v1.CommitOffsetsRequest;
import io.flotilla.proto.v1.FetchOffsetsRequest;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** OffsetCommit, TxnOffsetCommit and OffsetFetch. Thread-safe. */
record GroupOffsets(KafkaGroupApi groups, TopologyApi topology) {
  private static final int BATCHED_VERSION = 8;
  private static final int UNSTABLE_SINCE = 7;
  private static final int SARAMA_VERSION_MAX = 8;
  private static final long RD_KAFKA_OFFSET_STORED = -1_000;
  private static final int TOPIC_IDS_SINCE = 10;
  private static final int BEGINS_TRANSACTION_SINCE = 5;

  List<Api<?>> apis() {
    return List.of(
        Api.of(ApiKeys.OFFSET_COMMIT, 2, 10, OffsetCommitRequestData.class, this::commit)
            .withErrors(GroupOffsets::error),
        Api.of(
                ApiKeys.TXN_OFFSET_COMMIT,
                0,
                5,
                TxnOffsetCommitRequestData.class,
                this::commitPending)
            .withErrors(GroupOffsets::errorInTransaction),
        Api.of(ApiKeys.OFFSET_FETCH, 1, 10, OffsetFetchRequestData.class, this::fetch)
            .withErrors(GroupOffsets::error));
  }

  private static Errors error(FlotillaException why) {
    return switch (why.reason()) {
      case ERROR_REASON_GROUP_NOT_EMPTY, ERROR_REASON_GROUP_NOT_FOUND -> Errors.UNKNOWN_MEMBER_ID;
      case ERROR_REASON_THROTTLED -> Errors.COORDINATOR_LOAD_IN_PROGRESS;
      default -> GroupApis.error(why);
    };
  }

  private static Errors error(Offset result) {
    FlotillaException why = result.failure();
    return why == null ? Errors.NONE : error(why);
  }

  private CompletableFuture<OffsetCommitResponseData> commit(
      OffsetCommitRequestData request, Call call) {
    List<Offset> wanted = new ArrayList<>();
    for (var topic : request.topics()) {
      for (var one : topic.partitions()) {
        OffsetState state =
            state(one.committedOffset(), one.committedMetadata(), one.committedLeaderEpoch());
        wanted.add(
            wanted(topic.name(), topic.topicId(), one.partitionIndex(), call).with(state, null));
      }
    }
    KafkaCallRequest sender =
        GroupApis.sender(
                request.groupId(),
                request.memberId(),
                request.groupInstanceId(),
                request.generationIdOrMemberEpoch())
            .build();
    return call.admit(CommitOffsetsRequest.getDescriptor())
        .thenCompose(admission ->
            groups.commitKafkaOffsets(admission, sender, wanted, GroupApis.forwards(call)))
        .thenApply(this::committed);
  }

  private Offset wanted(String name, Uuid id, int partition, Call call) {
    if (call.version() < TOPIC_IDS_SINCE) {
      return new Offset(name, 0, partition, null, null);
    }
    int number = TopicIds.number(topology.clusterId(), id);
    return new Offset(id.toString(), number == 0 ? -1 : number, partition, null, null);
  }

  /** A response gets the name and the id. Each version leaves one of them out. */
  private Uuid topicId(List<Offset> ofTopic) {
    Offset any = ofTopic.get(0);
    return any.topicId() < 0
        ? Uuid.fromString(any.topic())
        : TopicIds.of(topology.clusterId(), any.topicId());
  }

  private OffsetCommitResponseData committed(List<Offset> results) {
    OffsetCommitResponseData response = new OffsetCommitResponseData();
    for (var topic : byTopic(results).entrySet()) {
      var answer = new OffsetCommitResponseData.OffsetCommitResponseTopic().setName(topic.getKey());
      answer.setTopicId(topicId(topic.getValue()));
      for (Offset one : topic.getValue()) {
        answer
            .partitions()
            .add(
                new OffsetCommitResponseData.OffsetCommitResponsePartition()
                    .setPartitionIndex(one.partition())
                    .setErrorCode(error(one).code()));
      }
      response.topics().add(answer);
    }
    return response;
  }

  private static OffsetState state(long offset, @Nullable String metadata, int leaderEpoch) {
    OffsetState.Builder state = OffsetState.newBuilder().setOffset(offset);
    state
        .getKafkaBuilder()
        .setMetadata(Strings.nullToEmpty(metadata))
        .setLeaderEpoch(Math.max(-1, leaderEpoch));
    return state.build();
  }

  private CompletableFuture<TxnOffsetCommitResponseData> commitPending(
      TxnOffsetCommitRequestData request, Call call) {
    List<Offset> wanted = new ArrayList<>();
    for (var topic : request.topics()) {
      for (var one : topic.partitions()) {
        OffsetState state =
            state(one.committedOffset(), one.committedMetadata(), one.committedLeaderEpoch());
        wanted.add(new Offset(topic.name(), 0, one.partitionIndex(), state, null));
      }
    }
    KafkaCallRequest sender =
        GroupApis.sender(
                request.groupId(),
                request.memberId(),
                request.groupInstanceId(),
                request.generationIdOrMemberEpoch())
            .build();
    TransactionCommand.Builder add =
        TransactionSteps.command(
            request.transactionalId(), request.producerId(), request.producerEpoch());
    add.getAddBuilder()
        .setMode(
            call.version() >= BEGINS_TRANSACTION_SINCE
                ? AddMode.ADD_MODE_BEGIN
                : AddMode.ADD_MODE_EXTEND);
    return call.admit(CommitOffsetsRequest.getDescriptor())
        .thenCompose(admission ->
            groups.commitInTransaction(
                admission, sender, add.build(), wanted, GroupApis.forwards(call)))
        .thenApply(GroupOffsets::pending);
  }

  private static TxnOffsetCommitResponseData pending(List<Offset> results) {
    TxnOffsetCommitResponseData response = new TxnOffsetCommitResponseData();
    for (var topic : byTopic(results).entrySet()) {
      var answer = new TxnOffsetCommitResponseTopic().setName(topic.getKey());
      for (Offset one : topic.getValue()) {
        FlotillaException why = one.failure();
        answer
            .partitions()
            .add(
                new TxnOffsetCommitResponsePartition()
                    .setPartitionIndex(one.partition())
                    .setErrorCode((why == null ? Errors.NONE : errorInTransaction(why)).code()));
      }
      response.topics().add(answer);
    }
    return response;
  }

  /** A producer aborts after ILLEGAL_GENERATION. The errors that it replaces would be fatal. */
  static Errors errorInTransaction(FlotillaException why) {
    Errors general = KafkaErrors.ofTransaction(why, /* knowsFenced= */ false);
    return switch (general) {
      case REBALANCE_IN_PROGRESS, STALE_MEMBER_EPOCH -> Errors.ILLEGAL_GENERATION;
      case COORDINATOR_LOAD_IN_PROGRESS, NON_EMPTY_GROUP -> Errors.COORDINATOR_NOT_AVAILABLE;
      case UNKNOWN_SERVER_ERROR, GROUP_ID_NOT_FOUND -> error(why);
      default -> general;
    };
  }

  private static Map<String, List<Offset>> byTopic(List<Offset> results) {
    return results.stream()
        .collect(Collectors.groupingBy(Offset::topic, LinkedHashMap::new, Collectors.toList()));
  }

  /** Kafka's classes convert between the versions with one group and those with several. */
  private CompletableFuture<OffsetFetchResponseData> fetch(
      OffsetFetchRequestData request, Call call) {
    short version = call.version();
    List<OffsetFetchRequestGroup> asked =
        version >= BATCHED_VERSION ? request.groups() : List.of(onlyGroup(request));
    return GroupApis.inParts(
            asked,
            GroupApis.PARTS_AT_ONCE,
            call,
            group -> fetch(group, request.requireStable(), call))
        .thenApply(found -> new OffsetFetchResponse.Builder(found).build(version).data());
  }

  private static OffsetFetchRequestGroup onlyGroup(OffsetFetchRequestData request) {
    return new OffsetFetchRequestGroup()
        .setGroupId(request.groupId())
        .setTopics(
            request.topics() == null
                ? null
                : request.topics().stream()
                    .map(topic ->
                        new OffsetFetchRequestData.OffsetFetchRequestTopics()
                            .setName(topic.name())
                            .setPartitionIndexes(topic.partitionIndexes()))
                    .toList());
  }

  private CompletableFuture<OffsetFetchResponseGroup> fetch(
      OffsetFetchRequestGroup group, boolean stable, Call call) {
    List<Offset> wanted =
        group.topics() == null
            ? null
            : group.topics().stream()
                .flatMap(topic ->
                    topic.partitionIndexes().stream()
                        .map(one -> wanted(topic.name(), topic.topicId(), one, call)))
                .toList();
    return call.admit(FetchOffsetsRequest.getDescriptor())
        .thenCompose(admission ->
            groups.fetchKafkaOffsets(
                admission,
                group.groupId(),
                wanted,
                stable,
                GroupApis.forwards(call),
                new KafkaGroupApi.Asker(call.clientId(), call.connection().session().isMember())))
        .thenApply(results -> stable ? results : ignoringPending(results, wanted == null))
        .thenApply(results -> fetched(group.groupId(), results, call))
        .exceptionally(thrown -> {
          Errors error = error(StatusMapper.rejection(thrown));
          boolean moved = error == Errors.NOT_COORDINATOR;
          boolean listed =
              (wanted != null && wanted.size() > 1)
                  || (moved ? call.version() > SARAMA_VERSION_MAX : stable);
          return failed(group, listed, error, call);
        });
  }

  /**
   * If its assignment or its coordinator has changed meanwhile, librdkafka does not repeat a failed
   * request, and never reads its partitions (its issue 5586). It asks again only for those that are
   * listed as unstable, with this offset. Other clients go by the group's error.
   *
   * @param listed false for a request like sarama's, which would not retry a partition's error, or
   *     look for another coordinator
   */
  private static OffsetFetchResponseGroup failed(
      OffsetFetchRequestGroup group, boolean listed, Errors error, Call call) {
    if (!listed
        || (error != Errors.COORDINATOR_LOAD_IN_PROGRESS && error != Errors.NOT_COORDINATOR)
        || call.version() < UNSTABLE_SINCE
        || group.topics() == null) {
      return OffsetFetchResponse.groupError(group, error, call.version());
    }
    var response = new OffsetFetchResponseGroup().setGroupId(group.groupId());
    for (var topic : group.topics()) {
      var answer = new OffsetFetchResponseData.OffsetFetchResponseTopics();
      for (int partition : topic.partitionIndexes()) {
        answer.partitions().add(unstable(partition).setCommittedOffset(RD_KAFKA_OFFSET_STORED));
      }
      response.topics().add(answer.setName(topic.name()).setTopicId(topic.topicId()));
    }
    return response.setErrorCode(error.code());
  }

  private static OffsetFetchResponsePartitions unstable(int partition) {
    return new OffsetFetchResponsePartitions()
        .setPartitionIndex(partition)
        .setErrorCode(Errors.UNSTABLE_OFFSET_COMMIT.code());
  }

  private static boolean isPending(Offset one) {
    FlotillaException why = one.failure();
    return why != null && why.reason() == ErrorReason.ERROR_REASON_TRANSACTION_PENDING;
  }

  private static List<Offset> ignoringPending(List<Offset> results, boolean onlyExisting) {
    return results.stream()
        .filter(one -> !onlyExisting || one.state() != null || !isPending(one))
        .map(one -> isPending(one) ? one.with(one.state(), null) : one)
        .toList();
  }

  private OffsetFetchResponseGroup fetched(String group, List<Offset> results, Call call) {
    OffsetFetchResponseGroup response = new OffsetFetchResponseGroup().setGroupId(group);
    for (var topic : byTopic(results).entrySet()) {
      response
          .topics()
          .add(
              new OffsetFetchResponseData.OffsetFetchResponseTopics()
                  .setName(topic.getKey())
                  .setTopicId(topicId(topic.getValue()))
                  .setPartitions(
                      topic.getValue().stream().map(one -> fetched(one, call)).toList()));
    }
    return response;
  }

  /**
   * As in Kafka, a partition that does not exist has no offset. A passing error fails the group.
   */
  private static OffsetFetchResponsePartitions fetched(Offset one, Call call) {
    if (isPending(one)) {
      return unstable(one.partition()).setCommittedOffset(-1);
    }
    Errors error = error(one);
    if (error == Errors.COORDINATOR_LOAD_IN_PROGRESS) {
      throw Objects.requireNonNull(one.failure());
    }
    OffsetState state = Objects.requireNonNullElse(one.state(), OffsetState.getDefaultInstance());
    call.reserve(state.getKafka().getSerializedSize()); // A request can repeat a partition.
    return new OffsetFetchResponsePartitions()
        .setPartitionIndex(one.partition())
        .setCommittedOffset(one.state() == null ? -1 : state.getOffset())
        .setCommittedLeaderEpoch(
            state.hasKafka()
                ? LeaderEpochs.plausible(state.getKafka().getLeaderEpoch(), call.unixMs())
                : -1)
        .setMetadata(state.getKafka().getMetadata())
        .setErrorCode((error == Errors.UNKNOWN_TOPIC_OR_PARTITION ? Errors.NONE : error).code());
  }
}
