package io.flotilla.client;

import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * A consumer group's committed offset in a partition.
 *
 * @param partition the partition's number
 * @param offset the next event to process; null: nothing is committed
 * @param committed the time of the commit; null: nothing is committed
 */
public record CommittedOffset(int partition, @Nullable Long offset, @Nullable Instant committed) {}
