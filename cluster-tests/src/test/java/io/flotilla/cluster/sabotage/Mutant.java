package io.flotilla.cluster.sabotage;

/**
 * Deliberate bugs that each violate one guarantee. The campaign must detect a node with such a bug,
 * or it proves nothing.
 */
public enum Mutant {
  /** Entries that Raft has confirmed are not on disk. */
  NO_SYNC,
  /** Publishing is acknowledged when it has been proposed, not when it is committed. */
  ACK_BEFORE_COMMIT,
  /** A batch that a producer sends again is stored again. */
  DUPLICATES_FORGOTTEN,
  /** A commit is accepted from a member whose partition went to another. */
  NO_GENERATION_CHECK,
  /** Each replica stamps an event by its own clock. */
  APPLY_DIFFERS,
  /** The reported end of a log is stale by up to a second. */
  STALE_END
}
