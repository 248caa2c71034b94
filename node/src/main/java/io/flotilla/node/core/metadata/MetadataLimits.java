package io.flotilla.node.core.metadata;

/** The bounds that the metadata keeps on apply. They must be the same on every node: constants. */
public final class MetadataLimits {

  /** Nodes of a cluster. Each asks all others every second how they are. */
  public static final int NODES_MAX = 100;

  /** Nodes that vote on the metadata; all others are observers. */
  public static final int VOTERS_MAX = 5;

  /** The feature level from which there are observers. */
  public static final int OBSERVERS_LEVEL = 2;

  /** Nodes of a cluster below that level. */
  public static final int NODES_WITHOUT_OBSERVERS_MAX = 9;

  public static final int PARTITIONS_PER_TOPIC_MAX = 5_000;

  /** Producer ids that one command may take. */
  public static final int PRODUCER_IDS_PER_COMMAND_MAX = 10_000;

  /** Producer names that are remembered; each has a row for ever. */
  public static final int PRODUCER_NAMES_MAX = 100_000;

  public static final int PRODUCER_NAME_CHARS_MAX = 200;

  /** Users, and roles with rules. */
  public static final int USERS_MAX = 10_000;

  /** Rules of all users and roles. */
  public static final int ACCESS_RULES_MAX = 10_000;

  /** One in use, and one that takes its place. */
  public static final int TOKENS_PER_USER_MAX = 2;

  public static final int ROLES_PER_USER_MAX = 20;

  /** Join tokens that have not expired, used or not. */
  public static final int JOIN_TOKENS_MAX = 20;

  /** Group numbers begin here, so that nobody takes one for a partition's number. */
  public static final long FIRST_GROUP = 1000;

  private MetadataLimits() {}
}
