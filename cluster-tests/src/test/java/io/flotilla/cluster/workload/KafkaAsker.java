package io.flotilla.cluster.workload;

import com.google.common.collect.Maps;
import io.flotilla.cluster.check.Fact;
import io.flotilla.cluster.check.History;
import io.flotilla.cluster.harness.TestCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListConsumerGroupOffsetsSpec;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.GroupProtocol;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RetriableException;

/** Polls the bounds of the logs and the commits of the Kafka groups, as a lag monitor does. */
final class KafkaAsker extends Client {
  /** Each partition of a request costs its leader a log entry. */
  private static final int PAUSES = 5;

  private final Target target;
  private final History history;
  private final Admin admin;
  private final Map<GroupProtocol, List<Long>> committed = new ConcurrentHashMap<>();

  KafkaAsker(TestCluster cluster, Target target, History history) {
    super(cluster, "kafka-asker", 0, PAUSES * target.pauseMillis());
    this.target = target;
    this.history = history;
    int timeout = KafkaClients.SHORT_TIMEOUT_MS;
    admin =
        KafkaClients.admin(
            cluster.kafkaServers(),
            Map.of("request.timeout.ms", timeout, "default.api.timeout.ms", 2 * timeout));
  }

  @Override
  void step() {
    bounds();
    for (GroupProtocol protocol : GroupProtocol.values()) {
      commits(protocol);
    }
  }

  private void bounds() {
    long begin = System.nanoTime();
    var starts = admin.listOffsets(ofAll(OffsetSpec.earliest()));
    var ends = admin.listOffsets(ofAll(OffsetSpec.latest()));
    for (TopicPartition one : KafkaWorkload.partitions(target)) {
      var start = answer(starts.partitionResult(one));
      var end = answer(ends.partitionResult(one));
      if (start.isPresent() && end.isPresent()) {
        history.saw(
            new Fact.BoundsSeen(
                one.partition(),
                start.get().offset(),
                end.get().offset(),
                begin,
                System.nanoTime()));
      }
    }
  }

  private Map<TopicPartition, OffsetSpec> ofAll(OffsetSpec which) {
    return Maps.toMap(KafkaWorkload.partitions(target), any -> which);
  }

  /** "No offset" counts as 0, so it is a violation after a commit. */
  private void commits(GroupProtocol protocol) {
    String group = KafkaWorkload.group(target, protocol);
    long begin = System.nanoTime();
    var found = answer(admin.listConsumerGroupOffsets(group).partitionsToOffsetAndMetadata());
    List<TopicPartition> all = KafkaWorkload.partitions(target);
    if (found.isPresent() && !found.get().keySet().containsAll(all)) {
      // The client drops the error of an offline partition. By name, it waits for the offset.
      var named = Map.of(group, new ListConsumerGroupOffsetsSpec().topicPartitions(all));
      found = answer(admin.listConsumerGroupOffsets(named).partitionsToOffsetAndMetadata());
    }
    if (found.isPresent()) {
      List<Long> offsets = new ArrayList<>();
      for (TopicPartition one : all) {
        OffsetAndMetadata at = found.get().get(one);
        long offset = at == null ? 0 : at.offset();
        offsets.add(offset);
        history.saw(new Fact.CommitSeen(group, one.partition(), offset, begin, System.nanoTime()));
      }
      committed.put(protocol, offsets);
    }
  }

  /** A group's offsets as last seen, by partition. */
  List<Long> committed(GroupProtocol protocol) {
    return committed.getOrDefault(protocol, List.of());
  }

  /** The node that coordinates a group; empty if there was no response. */
  Optional<Integer> coordinator(GroupProtocol protocol) {
    String group = KafkaWorkload.group(target, protocol);
    return answer(admin.describeConsumerGroups(List.of(group)).all())
        .map(all -> all.values().iterator().next().coordinator().id());
  }

  /** Empty after an error that faults can cause. */
  private static <T> Optional<T> answer(KafkaFuture<T> call) {
    try {
      return Optional.of(call.toCompletionStage().toCompletableFuture().join());
    } catch (CompletionException e) {
      if (e.getCause() instanceof RetriableException) {
        return Optional.empty();
      }
      throw e;
    }
  }

  @Override
  void end() {
    admin.close(Duration.ZERO);
  }
}
