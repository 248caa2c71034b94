package io.flotilla.client;

import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * The events of a work group in a partition. The totals start at the group's last reset.
 *
 * @param leased open events that workers have now
 * @param failing open events that have had an attempt
 * @param parked the failing events that have had their last attempt
 * @param deadLettered the total of events that were copied to a dead-letter topic
 * @param skipped the total of events that an operator has skipped
 * @param expired the total of open events that retention has removed
 * @param superseded the total of open events that compaction has removed
 * @param oldestOpen when the first open event was appended, parked or not; null: none is open
 * @param obstacle why no further events are read, such as a limit; empty: nothing is in the way
 */
public record WorkCounts(
    int leased,
    int failing,
    int parked,
    long deadLettered,
    long skipped,
    long expired,
    long superseded,
    @Nullable Instant oldestOpen,
    String obstacle) {}
