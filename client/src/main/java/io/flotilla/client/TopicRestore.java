package io.flotilla.client;

import io.flotilla.client.internal.common.Arguments;

/**
 * A topic to restore. Start with {@link #of}.
 *
 * @param topic its name in the backup
 * @param topicId its id in the backup; 0: the topic that had this name. Without a time or a point,
 *     an id is required if several topics had the name
 * @param newName the name of the new topic; empty: the same name
 * @param source without a time or a point: the last point that has the topic
 * @param partial also restore if events are lacking, and list them in {@link Restore#gaps}.
 *     Repeating a failed restore with this flag continues it
 * @param validateOnly return the plan, change nothing
 */
public record TopicRestore(
    String topic,
    long topicId,
    String newName,
    BackupSource source,
    boolean partial,
    boolean validateOnly) {

  public TopicRestore {
    Arguments.notNull("topic", topic);
    Arguments.notNull("newName", newName);
    Arguments.notNull("source", source);
  }

  /** The topic under its old name, from the last point of this cluster's backup that has it. */
  public static TopicRestore of(String topic) {
    return new TopicRestore(topic, 0, "", BackupSource.OWN, false, false);
  }

  public TopicRestore withTopicId(long id) {
    return new TopicRestore(topic, id, newName, source, partial, validateOnly);
  }

  public TopicRestore withNewName(String name) {
    return new TopicRestore(topic, topicId, name, source, partial, validateOnly);
  }

  public TopicRestore withSource(BackupSource from) {
    return new TopicRestore(topic, topicId, newName, from, partial, validateOnly);
  }

  public TopicRestore withPartial(boolean accepted) {
    return new TopicRestore(topic, topicId, newName, source, accepted, validateOnly);
  }

  public TopicRestore withValidateOnly(boolean only) {
    return new TopicRestore(topic, topicId, newName, source, partial, only);
  }
}
