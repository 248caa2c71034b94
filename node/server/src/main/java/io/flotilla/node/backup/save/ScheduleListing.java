package io.flotilla.node.backup.save;

import io.flotilla.node.core.log.LogReader;
import io.flotilla.node.core.schedule.ScheduleRows;
import io.flotilla.proto.state.v1.ImportScheduled;
import io.flotilla.proto.state.v1.PartitionState;
import io.flotilla.proto.state.v1.ScheduleState;
import org.jspecify.annotations.Nullable;

/**
 * Tracks which rows of a partition's scheduled events are already in the manifests, so that only
 * new ones are uploaded. A row that was deleted before its upload may have replaced an uploaded
 * one, so all rows are then uploaded again. Immutable.
 *
 * @param number all rows up to this one are listed
 * @param since the summary when the first of them was read. Only later rows replace them
 * @param log a state of the partition in which it has exactly these rows; null if none is known
 */
record ScheduleListing(long number, ScheduleState since, @Nullable PartitionState log) {

  static final ScheduleListing NONE =
      new ScheduleListing(0, ScheduleState.getDefaultInstance(), null);

  /** A page, and how far the manifest is with it. */
  record Step(ImportScheduled page, ScheduleListing listing) {}

  /** The same rows, together with a later state of the partition if that has no others. */
  ScheduleListing at(PartitionState state) {
    ScheduleState now = state.getSchedule();
    boolean same =
        now.getMark().getLastNumber() == number && now.getDiscards() == since.getDiscards();
    return new ScheduleListing(number, since, same ? state : null);
  }

  /** Reads the next page from a snapshot. */
  Step next(LogReader reader, PartitionState state, int bytesMax) {
    ScheduleState now = state.getSchedule();
    boolean again =
        number == 0
            || now.getDiscards() != since.getDiscards()
            || now.getForgottenNumber() > since.getMark().getLastNumber();
    ImportScheduled page = ScheduleRows.of(reader).page(now, again ? 0 : number, bytesMax);
    boolean whole = page.getLastNumber() == now.getMark().getLastNumber();
    var listing = new ScheduleListing(page.getLastNumber(), again || whole ? now : since, null);
    return new Step(page, listing.at(state));
  }
}
