package io.flotilla.node.core.group;

/**
 * The limits that a coordinator enforces when it applies a command. They are constants, so they are
 * the same on every node.
 */
public final class GroupLimits {

  public static final int MEMBERS_MAX = 2_000;

  /** Maximum members of all consumer groups of a coordinator. */
  public static final int COORDINATOR_MEMBERS_MAX = 20_000;

  /** Maximum consumer groups per coordinator. */
  public static final int GROUPS_MAX = 20_000;

  /** Maximum estimated heap of all consumer groups of a coordinator, in bytes. */
  public static final long COORDINATOR_BYTES_MAX = 32 << 20;

  /**
   * Maximum topics that a consumer group can subscribe to. Topics and partitions that appear later
   * are limited only by {@link #COORDINATOR_BYTES_MAX}.
   */
  public static final int TOPICS_MAX = 500;

  /** Likewise for the partitions of those topics. */
  public static final int PARTITIONS_MAX = 20_000;

  /** Maximum topic names and patterns that one member subscribes to. */
  public static final int SUBSCRIPTIONS_MAX = 100;

  /** Maximum names and patterns that a group remembers. Those that ended first are dropped. */
  public static final int SUBSCRIPTIONS_KEPT = 500;

  /** How many recent changes are kept in a consumer group's history. */
  public static final int EVENTS_KEPT = 20;

  private GroupLimits() {}
}
