package io.flotilla.client;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A member of a consumer group.
 *
 * @param memberId its id
 * @param instanceId identifies it across restarts; empty: none
 * @param clientId the id that the client gave itself
 * @param host where it connects from, as the serving node sees it
 * @param rack its rack; empty: not set
 * @param node the node that serves it; null: its connection is lost
 * @param topics the topic names and patterns that it subscribes to
 * @param joined when it joined
 * @param partitions the partitions that it owns
 * @param revoking the owned partitions that it has to release
 * @param sessionTimeout how long the membership lasts after a connection is lost
 */
public record GroupMemberDescription(
    String memberId,
    String instanceId,
    String clientId,
    String host,
    String rack,
    @Nullable Integer node,
    List<String> topics,
    Instant joined,
    List<TopicPartition> partitions,
    List<TopicPartition> revoking,
    Duration sessionTimeout) {

  public GroupMemberDescription {
    topics = List.copyOf(topics);
    partitions = List.copyOf(partitions);
    revoking = List.copyOf(revoking);
  }
}
