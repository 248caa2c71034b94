package io.flotilla.client;

/**
 * The topic, partition and offset of a published event.
 *
 * @param topic its topic
 * @param partition its partition
 * @param offset its offset; {@link #OFFSET_UNKNOWN} when the event was written earlier, but the
 *     cluster no longer has a record of its offset
 * @param duplicate the event had been written by an earlier attempt; it is stored only once
 */
public record Position(String topic, int partition, long offset, boolean duplicate) {

  /** The event is written, but its offset is no longer known, because the retry came too late. */
  public static final long OFFSET_UNKNOWN = -1;
}
