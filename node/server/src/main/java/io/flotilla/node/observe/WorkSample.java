package io.flotilla.node.observe;

import io.flotilla.proto.state.v1.WorkState;

/**
 * The events of a work group in some partitions. The counts are those of {@link WorkState}.
 *
 * @param retentionUsed the age of the oldest open event, as a part of its topic's retention time
 */
record WorkSample(
    long ready,
    long leased,
    long failing,
    long parked,
    long deadLettered,
    long skipped,
    long expired,
    double retentionUsed) {

  static WorkSample of(WorkState work, long ready, double retentionUsed) {
    return new WorkSample(
        ready,
        work.getLeasedEvents(),
        work.getFailingEvents(),
        work.getParkedEvents(),
        work.getDeadLetteredEvents(),
        work.getSkippedEvents(),
        work.getExpiredEvents(),
        retentionUsed);
  }

  WorkSample plus(WorkSample other) {
    return new WorkSample(
        ready + other.ready,
        leased + other.leased,
        failing + other.failing,
        parked + other.parked,
        deadLettered + other.deadLettered,
        skipped + other.skipped,
        expired + other.expired,
        Math.max(retentionUsed, other.retentionUsed));
  }
}
