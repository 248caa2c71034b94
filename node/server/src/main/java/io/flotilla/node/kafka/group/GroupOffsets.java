package io.flotilla.node.kafka.group;

import com.google.common.base.Strings;
import io.flotilla.kafka.wire.message.OffsetCommitRequestData;
import io.flotilla.kafka.wire.message.OffsetCommitResponseData;
import io.flotilla.kafka.wire.message.OffsetFetchRequestData;
import io.flotilla.kafka.wire.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import io.flotilla.kafka.wire.message.OffsetFetchResponseData;
import io.flotilla.kafka.wire.message.OffsetFetchResponseData.OffsetFetchResponseGroup;
import io.flotilla.kafka.wire.message.OffsetFetchResponseData.OffsetFetchResponsePartitions;
import io.flotilla.kafka.wire.protocol.ApiKeys;
import io.flotilla.kafka.wire.protocol.Errors;
import io.flotilla.kafka.wire.requests.OffsetFetchResponse;
import io.flotilla.node.broker.group.KafkaGroupApi;
import io.flotilla.node.broker.group.KafkaGroupApi.Offset;
import io.flotilla.node.broker.request.StatusMapper;
import io.flotilla.node.kafka.call.Api;
import io.flotilla.node.kafka.call.Call;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.proto.internal.v1.KafkaCallRequest;
import io.flotilla.proto.state.v1.OffsetState;
import io.flotilla.proto.v1.CommitOffsetsRequest;
import io.flotilla.proto.v1.FetchOffsetsRequest;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/** OffsetCommit and OffsetFetch. Thread-safe. */
record GroupOffsets(KafkaGroupApi groups) {
  private static final int BATCHED_VERSION = 8;

  List<Api<?>> apis() {
    return List.of(
        Api.of(ApiKeys.OFFSET_COMMIT, 2, 9, OffsetCommitRequestData.class, this::commit)
            .withErrors(GroupOffsets::error),
        Api.of(ApiKeys.OFFSET_FETCH, 1, 9, OffsetFetchRequestData.class, this::fetch)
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
        OffsetState.Builder state = OffsetState.newBuilder().setOffset(one.committedOffset());
        state
            .getKafkaBuilder()
            .setMetadata(Strings.nullToEmpty(one.committedMetadata()))
            .setLeaderEpoch(Math.max(-1, one.committedLeaderEpoch()));
        wanted.add(new Offset(topic.name(), one.partitionIndex(), state.build(), null));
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
        .thenCompose(
            admission ->
                groups.commitKafkaOffsets(admission, sender, wanted, GroupApis.forwards(call)))
        .thenApply(GroupOffsets::committed);
  }

  private static OffsetCommitResponseData committed(List<Offset> results) {
    OffsetCommitResponseData response = new OffsetCommitResponseData();
    for (var topic : byTopic(results).entrySet()) {
      var answer = new OffsetCommitResponseData.OffsetCommitResponseTopic().setName(topic.getKey());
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
    return GroupApis.inParts(asked, GroupApis.PARTS_AT_ONCE, call, group -> fetch(group, call))
        .thenApply(found -> new OffsetFetchResponse.Builder(found).build(version).data());
  }

  private static OffsetFetchRequestGroup onlyGroup(OffsetFetchRequestData request) {
    return new OffsetFetchRequestGroup()
        .setGroupId(request.groupId())
        .setTopics(
            request.topics() == null
                ? null
                : request.topics().stream()
                    .map(
                        topic ->
                            new OffsetFetchRequestData.OffsetFetchRequestTopics()
                                .setName(topic.name())
                                .setPartitionIndexes(topic.partitionIndexes()))
                    .toList());
  }

  private CompletableFuture<OffsetFetchResponseGroup> fetch(
      OffsetFetchRequestGroup group, Call call) {
    List<Offset> wanted =
        group.topics() == null
            ? null
            : group.topics().stream()
                .flatMap(
                    topic ->
                        topic.partitionIndexes().stream()
                            .map(one -> new Offset(topic.name(), one, null, null)))
                .toList();
    return call.admit(FetchOffsetsRequest.getDescriptor())
        .thenCompose(
            admission ->
                groups.fetchKafkaOffsets(
                    admission, group.groupId(), wanted, GroupApis.forwards(call)))
        .thenApply(results -> fetched(group.groupId(), results, call))
        .exceptionally(
            thrown ->
                OffsetFetchResponse.groupError(
                    group, error(StatusMapper.rejection(thrown)), call.version()));
  }

  private static OffsetFetchResponseGroup fetched(String group, List<Offset> results, Call call) {
    OffsetFetchResponseGroup response = new OffsetFetchResponseGroup().setGroupId(group);
    for (var topic : byTopic(results).entrySet()) {
      response
          .topics()
          .add(
              new OffsetFetchResponseData.OffsetFetchResponseTopics()
                  .setName(topic.getKey())
                  .setPartitions(
                      topic.getValue().stream().map(one -> fetched(one, call)).toList()));
    }
    return response;
  }

  /**
   * As in Kafka, a partition that does not exist has no offset. A passing error fails the group.
   */
  private static OffsetFetchResponsePartitions fetched(Offset one, Call call) {
    Errors error = error(one);
    if (error == Errors.COORDINATOR_LOAD_IN_PROGRESS) {
      throw Objects.requireNonNull(one.failure());
    }
    OffsetState state = Objects.requireNonNullElse(one.state(), OffsetState.getDefaultInstance());
    call.reserve(state.getKafka().getSerializedSize()); // A request can repeat a partition.
    return new OffsetFetchResponsePartitions()
        .setPartitionIndex(one.partition())
        .setCommittedOffset(one.state() == null ? -1 : state.getOffset())
        .setCommittedLeaderEpoch(state.hasKafka() ? state.getKafka().getLeaderEpoch() : -1)
        .setMetadata(state.getKafka().getMetadata())
        .setErrorCode((error == Errors.UNKNOWN_TOPIC_OR_PARTITION ? Errors.NONE : error).code());
  }
}
