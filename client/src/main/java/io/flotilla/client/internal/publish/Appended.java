package io.flotilla.client.internal.publish;

/** What a {@link PartitionQueue} has done with an event. */
enum Appended {
  /** Its batch accepts more events. */
  BATCH_OPEN,
  /** Its batch accepts no more events. */
  BATCH_SEALED,
  /** It was not accepted, because the producer is closed. */
  CLOSED
}
