package io.flotilla.cluster.check;

import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;

/**
 * An observation of a client, other than a publish or a read. Times are {@code System.nanoTime},
 * which all processes of a machine share. A call without a response completes at {@link
 * Long#MAX_VALUE}.
 */
@JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "fact")
@JsonSubTypes({
  @JsonSubTypes.Type(value = Fact.BoundsSeen.class, name = "bounds"),
  @JsonSubTypes.Type(value = Fact.Assigned.class, name = "assigned"),
  @JsonSubTypes.Type(value = Fact.Delivered.class, name = "delivered"),
  @JsonSubTypes.Type(value = Fact.Committed.class, name = "committed"),
  @JsonSubTypes.Type(value = Fact.CommitSeen.class, name = "commit-seen"),
  @JsonSubTypes.Type(value = Fact.Tried.class, name = "tried"),
  @JsonSubTypes.Type(value = Fact.RevisionSeen.class, name = "revision"),
  @JsonSubTypes.Type(value = Fact.TopicStep.class, name = "topic"),
  @JsonSubTypes.Type(value = Fact.TopicSeen.class, name = "topic-seen"),
  @JsonSubTypes.Type(value = Fact.Fault.class, name = "fault")
})
public sealed interface Fact {

  /** A leader reported the start and end of a log. */
  record BoundsSeen(int partition, long start, long end, long invokedNanos, long completedNanos)
      implements Fact {}

  /** A partition was assigned to a member. */
  record Assigned(
      String group, String member, int partition, long generation, long startOffset, long atNanos)
      implements Fact {}

  /** A member got an event. */
  record Delivered(String group, String member, int partition, long offset, long atNanos)
      implements Fact {}

  /** A commit of a member was accepted: everything below the offset is processed. */
  record Committed(
      String group,
      String member,
      int partition,
      long offset,
      long generation,
      long invokedNanos,
      long completedNanos)
      implements Fact {}

  /** A client read the group's committed offset. */
  record CommitSeen(
      String group, int partition, long offset, long invokedNanos, long completedNanos)
      implements Fact {}

  /** A client made a call that must be rejected. */
  record Tried(Violation.Invariant forbidden, String what, boolean accepted, long atNanos)
      implements Fact {}

  /** A node's process reported its metadata version. */
  record RevisionSeen(long pid, long revision, long invokedNanos, long completedNanos)
      implements Fact {}

  /** A topic was created (with its id) or deleted (id 0), and that was acknowledged. */
  record TopicStep(String topic, long id, long completedNanos) implements Fact {}

  /** A topic's id on a node at the end; 0 if the node does not know the topic. */
  record TopicSeen(int node, String topic, long id) implements Fact {}

  /** A fault was injected or healed. */
  record Fault(String what, long atNanos) implements Fact {}
}
