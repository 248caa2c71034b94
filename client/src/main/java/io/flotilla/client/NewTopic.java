package io.flotilla.client;

import io.flotilla.client.internal.common.Arguments;

/**
 * A topic to create.
 *
 * @param name letters, digits, {@code . _ -}; at most 249
 * @param partitions 1 to 5,000; 0: the cluster's default, 1
 * @param replicationFactor 1 to 7; 0: the cluster's default, the smaller of 3 and the number of
 *     nodes
 * @param validateOnly check everything, create nothing
 * @param requestId repeating a request with the same id returns the first result; empty: the client
 *     chooses one, which covers its own retries
 * @param settings the topic's own settings; the others have the cluster's defaults
 * @param ownRaftGroups no other topic shares its Raft groups, so busy topics do not slow it down
 */
public record NewTopic(
    String name,
    int partitions,
    int replicationFactor,
    boolean validateOnly,
    String requestId,
    TopicSettings settings,
    boolean ownRaftGroups) {

  public NewTopic {
    Arguments.notNull("name", name);
    Arguments.notNull("requestId", requestId);
    Arguments.notNull("settings", settings);
  }

  /** A topic with the cluster's default replication factor. */
  public static NewTopic of(String name, int partitions) {
    return new NewTopic(name, partitions, 0, false, "", TopicSettings.NONE, false);
  }

  public NewTopic withReplicationFactor(int replicas) {
    return new NewTopic(
        name, partitions, replicas, validateOnly, requestId, settings, ownRaftGroups);
  }

  public NewTopic withValidateOnly(boolean only) {
    return new NewTopic(
        name, partitions, replicationFactor, only, requestId, settings, ownRaftGroups);
  }

  public NewTopic withRequestId(String id) {
    return new NewTopic(
        name, partitions, replicationFactor, validateOnly, id, settings, ownRaftGroups);
  }

  public NewTopic withSettings(TopicSettings own) {
    return new NewTopic(
        name, partitions, replicationFactor, validateOnly, requestId, own, ownRaftGroups);
  }

  public NewTopic withOwnRaftGroups(boolean own) {
    return new NewTopic(
        name, partitions, replicationFactor, validateOnly, requestId, settings, own);
  }
}
