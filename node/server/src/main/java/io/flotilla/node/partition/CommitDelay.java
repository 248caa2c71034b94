package io.flotilla.node.partition;

import com.sun.management.OperatingSystemMXBean;
import io.flotilla.node.model.Time;
import io.flotilla.proto.state.v1.PartitionCommand;
import io.flotilla.proto.state.v1.WorkCommand;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.DoubleSupplier;
import java.util.function.LongSupplier;
import org.slf4j.LoggerFactory;

/**
 * When the Raft groups of a node propose small entries. An entry costs as much CPU time as a dozen
 * small batches in it. If each group proposed as soon as it could, entries would use up the
 * processors, and everybody would wait for them. So on a busy machine, all groups collect commands
 * until the next tick of one clock. Their entries then also share network writes, and wake a reader
 * once.
 *
 * <p>Nobody waits while the node has few commands in flight, or idle processors. PostgreSQL's
 * {@code commit_delay} and {@code commit_siblings} work alike.
 *
 * <p>A group normally has one small entry in flight. Between distant nodes, a command would then
 * wait up to a round trip for the entry before it. So while entries spend most of their time on the
 * network, they are pipelined. Thread-safe.
 */
final class CommitDelay {

  /** The delay ends when this many bytes are queued. */
  static final int BYTES_MAX = 64 << 10;

  /** The longest time between two ticks. */
  static final long NANOS_MAX = Duration.ofMillis(32).toNanos();

  /** The time between ticks follows from the entries of the last period. */
  static final long PERIOD_NANOS = Duration.ofMillis(250).toNanos();

  /** Small entries of a group in flight, at most. They are spread evenly over a round trip. */
  static final int PIPELINED_MAX = 8;

  /** The shortest time between two pipelined entries, which limits their CPU time. */
  private static final long GAP_NANOS_MIN = Duration.ofMillis(8).toNanos();

  /** With fewer commands in flight on average, waiting would gain little. */
  private static final int SIBLINGS_MIN = 2;

  /** Between these loads, the delay grows from nothing to its full length. */
  private static final double LOAD_LOW = 0.5;

  private static final double LOAD_HIGH = 0.8;

  private final Time time;
  private final DoubleSupplier cpuLoad;
  private final LongSupplier roundTripMs;

  // All further fields are guarded by this.
  private long intervalNanos;
  private long gapNanos;
  private long tickNanos;
  private long periodEndNanos;

  // Sums over the entries of this period.
  private int entries;
  private long entryNanos;
  private long commandNanos;

  /**
   * @param cpuLoad the busy part of the processors, 0 to 1; negative if it is not known
   * @param roundTripMs to the nearest other node
   */
  CommitDelay(Time time, DoubleSupplier cpuLoad, LongSupplier roundTripMs) {
    this.roundTripMs = roundTripMs;
    this.time = time;
    this.cpuLoad = cpuLoad;
    this.tickNanos = time.nanos();
    this.periodEndNanos = tickNanos + PERIOD_NANOS;
  }

  /** The CPU load of this machine or container. */
  static double machineLoad() {
    try {
      return ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class).getCpuLoad();
    } catch (RuntimeException e) { // Java reads it from files of the control group.
      LoggerFactory.getLogger(CommitDelay.class).debug("the CPU load cannot be read", e);
      return -1;
    }
  }

  /** How many requests a command stands for. A dispatcher combines those of its workers. */
  static int siblings(PartitionCommand command) {
    WorkCommand work = command.getCommittedOffset().getWork();
    return Math.max(1, work.getLeasesCount() + work.getAckedCount());
  }

  /**
   * Records an applied entry.
   *
   * @param commands how many it had, by {@link #siblings}; 0 for a large entry, which needs no
   *     delay
   * @param nanos the time since it was proposed
   */
  synchronized void applied(int commands, long nanos) {
    entries++;
    entryNanos += nanos;
    commandNanos += commands * nanos;
  }

  /** When a command that arrives now is to be proposed, by {@link Time#nanos}. */
  synchronized long nextTick() {
    long now = time.nanos();
    endPeriodIfDue(now);
    if (intervalNanos == 0) {
      return now;
    }
    if (now - tickNanos >= 0) {
      tickNanos = now + intervalNanos - (now - tickNanos) % intervalNanos;
    }
    return tickNanos;
  }

  /** How long after one small entry the next may follow; 0 if it must wait for that one's end. */
  synchronized long pipeliningGapNanos() {
    endPeriodIfDue(time.nanos()); // Under a backlog, nobody asks for a tick.
    return gapNanos;
  }

  /** Under full load, ticks leave as much time between entries as an entry takes on the nodes. */
  private void endPeriodIfDue(long now) {
    if (now - periodEndNanos < 0) {
      return;
    }
    long average = entryNanos / Math.max(1, entries);
    long network = TimeUnit.MILLISECONDS.toNanos(roundTripMs.getAsLong());
    boolean distant = entries > 0 && network >= 2 * GAP_NANOS_MIN && average < 2 * network;
    gapNanos = distant ? Math.clamp(average / PIPELINED_MAX, GAP_NANOS_MIN, NANOS_MAX) : 0;
    long inFlight = commandNanos / (now - periodEndNanos + PERIOD_NANOS); // Little's law
    double busy =
        inFlight < SIBLINGS_MIN ? 0 : (cpuLoad.getAsDouble() - LOAD_LOW) / (LOAD_HIGH - LOAD_LOW);
    long full = Math.clamp(2 * (distant ? average - network : average), 0, NANOS_MAX);
    intervalNanos = busy > 0 ? (long) (Math.min(1, busy) * (double) full) : 0;
    periodEndNanos = now + PERIOD_NANOS;
    entries = 0;
    entryNanos = 0;
    commandNanos = 0;
  }
}
