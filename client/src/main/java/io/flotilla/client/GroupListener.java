package io.flotilla.client;

import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Is notified when a group consumer's partitions are assigned, revoked or lost. It is always called
 * by the thread that polls, inside {@link GroupConsumer#poll} or between two events of {@link
 * GroupConsumer#run}. What it throws, {@code poll} throws. It may commit, seek, pause and close,
 * but not poll.
 */
public interface GroupListener {

  /** The partitions are this member's; none of their events has been handed out yet. */
  default void assigned(Set<TopicPartition> partitions) {}

  /**
   * The partitions go to other members when this returns: none of their events is handed out any
   * more, those that were can still be committed here.
   */
  default void revoked(Set<TopicPartition> partitions) {}

  /** The partitions may be another member's already: commits of them are refused. */
  default void lost(Set<TopicPartition> partitions) {}

  /**
   * The group has committed nothing in these of its partitions, or it was forgotten after nobody
   * had read the topic for the server's {@code groups.offset-retention}: reading begins where
   * {@link GroupOptions.Builder#from} says, and passes over what was published before that.
   */
  default void begins(Set<TopicPartition> partitions) {}

  /**
   * A topic that this member asks for does not exist yet: it is waited for.
   *
   * @param topic the name, or a pattern that matches none
   * @param similar the topic that exists with nearly this name; null: none
   */
  default void missing(String topic, @Nullable String similar) {}

  /**
   * The event to read next is no longer kept: reading goes on at the first one that is.
   *
   * @param from the offset that is gone
   * @param to where reading goes on
   */
  default void reset(TopicPartition partition, long from, long to) {}
}
