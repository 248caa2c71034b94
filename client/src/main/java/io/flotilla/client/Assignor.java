package io.flotilla.client;

/**
 * How a consumer group's partitions are assigned. The group uses the assignor that most members
 * request.
 */
public enum Assignor {
  /** Assigns evenly over all topics, and moves as few partitions as possible. */
  STICKY,
  /** Assigns topic by topic: the same partition numbers of several topics go to the same member. */
  RANGE,
  /**
   * Like sticky. Among equally balanced assignments, prefers members with a replica in their rack.
   */
  RACK_AWARE
}
