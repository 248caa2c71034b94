package io.flotilla.client;

import org.jspecify.annotations.Nullable;

/**
 * The result of resetting a consumer group's offset in a partition, or of a dry run.
 *
 * @param partition the partition's number
 * @param oldOffset the committed offset before the reset; null: nothing was committed
 * @param newOffset the committed offset after the reset
 */
public record GroupReset(int partition, @Nullable Long oldOffset, long newOffset) {}
