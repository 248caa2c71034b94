package io.flotilla.client;

import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * A partition after a trim.
 *
 * @param logStart the first offset that is kept
 * @param restorableAt a restore at this time has the deleted events; null if none is known
 * @param restorableUntil how long the backup keeps the deleted events; null if it lacks them
 */
public record PartitionTrim(
    long logStart, @Nullable Instant restorableAt, @Nullable Instant restorableUntil) {}
