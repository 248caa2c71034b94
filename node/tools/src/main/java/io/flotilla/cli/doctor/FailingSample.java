package io.flotilla.cli.doctor;

import io.flotilla.client.Admin;
import io.flotilla.client.FlotillaClientException;
import io.flotilla.client.GroupDescription;
import io.flotilla.doctor.WorkText;
import io.flotilla.proto.v1.JobFilter;
import io.flotilla.proto.v1.OpenJob;
import io.flotilla.proto.v1.WorkCounts;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The first failing events of a work group. Immutable.
 *
 * @param problem why they could not be listed; null: they were
 */
record FailingSample(List<OpenJob> events, @Nullable String problem) {

  static final FailingSample NONE = new FailingSample(List.of(), null);

  private static final int EVENTS_MAX = 1_000;

  /** Blocks. Asks only if the description counts failing events. */
  static FailingSample take(Admin admin, GroupDescription group) {
    if (WorkText.sum(group, WorkCounts::getFailingEvents) == 0) {
      return NONE;
    }
    try {
      return new FailingSample(
          admin.workGroups().listJobs(group.name(), "", JobFilter.JOB_FILTER_FAILING, EVENTS_MAX),
          null);
    } catch (FlotillaClientException e) {
      // The caller may lack READ, or a partition its leader. The counts are still worth showing.
      return new FailingSample(List.of(), String.valueOf(e.getMessage()));
    }
  }
}
