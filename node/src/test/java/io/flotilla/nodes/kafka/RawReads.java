package io.flotilla.nodes.kafka;

import java.io.IOException;
import java.util.List;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.protocol.Errors;

/** A consumer's requests about partition 0, one at a time. Its group has the name of its topic. */
final class RawReads {
  private RawReads() {}

  static long committed(RawClient reader, String name, boolean stable) throws IOException {
    return fetchOffset(reader, name, stable)
        .topics()
        .getFirst()
        .partitions()
        .getFirst()
        .committedOffset();
  }

  private static OffsetFetchResponseData fetchOffset(RawClient reader, String name, boolean stable)
      throws IOException {
    var request = new OffsetFetchRequestData().setGroupId(name).setRequireStable(stable);
    request
        .topics()
        .add(
            new OffsetFetchRequestData.OffsetFetchRequestTopic()
                .setName(name)
                .setPartitionIndexes(List.of(0)));
    return reader.call(7, request, OffsetFetchResponseData.class);
  }

  static Errors fetch(RawClient reader, String topic, long offset) throws IOException {
    var part = new FetchPartition().setFetchOffset(offset).setPartitionMaxBytes(1_000);
    var request = new FetchRequestData().setMaxBytes(1_000);
    request.topics().add(new FetchTopic().setTopic(topic).setPartitions(List.of(part)));
    var topics = reader.call(11, request, FetchResponseData.class).responses();
    return Errors.forCode(topics.getFirst().partitions().getFirst().errorCode());
  }

  static long latest(RawClient reader, String topic) throws IOException {
    var parts = List.of(new ListOffsetsPartition().setTimestamp(-1));
    var request = new ListOffsetsRequestData().setReplicaId(-1);
    request.topics().add(new ListOffsetsTopic().setName(topic).setPartitions(parts));
    var topics = reader.call(2, request, ListOffsetsResponseData.class).topics();
    return topics.getFirst().partitions().getFirst().offset();
  }
}
