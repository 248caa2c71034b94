package io.flotilla.client;

import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * The result of an offset lookup in one partition.
 *
 * @param partition the partition
 * @param offset null when no event is at or after the requested time
 * @param timestamp of the event found by time; null otherwise
 */
public record PartitionOffsetInfo(
    int partition, @Nullable Long offset, @Nullable Instant timestamp) {}
