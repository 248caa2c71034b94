package io.flotilla.node.partition;

import com.google.common.base.Suppliers;
import com.sun.management.OperatingSystemMXBean;
import io.flotilla.proto.state.v1.PartitionCommand;
import io.flotilla.proto.state.v1.WorkCommand;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.function.DoubleSupplier;
import org.slf4j.LoggerFactory;

/**
 * How long a Raft group waits for more commands before it proposes a small entry. An entry costs as
 * much CPU time as a dozen small batches in it. So while the processors are busy, fewer entries
 * raise the throughput and lower the latency. A lone publisher never waits, nor does anybody on a
 * machine with idle processors. PostgreSQL's {@code commit_delay} and {@code commit_siblings} work
 * alike. Thread-safe.
 *
 * @param cpuLoad the busy part of the processors, 0 to 1; negative if it is not known
 */
record CommitDelay(DoubleSupplier cpuLoad) {

  /** Measures the load of this machine or container. */
  static final CommitDelay OF_MACHINE =
      new CommitDelay(
          Suppliers.memoizeWithExpiration(CommitDelay::machineLoad, Duration.ofMillis(250))::get);

  /** The delay ends when this many bytes are queued. */
  static final int BYTES_MAX = 64 << 10;

  static final long NANOS_MAX = Duration.ofMillis(10).toNanos();

  /** With fewer concurrent commands, waiting would gain little. */
  static final int SIBLINGS_MIN = 4;

  /** Between these loads, the delay grows from nothing to its full length. */
  private static final double LOAD_LOW = 0.5;

  private static final double LOAD_HIGH = 0.8;

  private static double machineLoad() {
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
   * The delay after an entry has been applied, in nanoseconds. At most as long as that entry took.
   *
   * @param commands how many that entry had, by {@link #siblings}
   * @param entryNanos the time since it was proposed
   */
  long after(int commands, long entryNanos) {
    if (commands < SIBLINGS_MIN) {
      return 0;
    }
    double busy = (cpuLoad.getAsDouble() - LOAD_LOW) / (LOAD_HIGH - LOAD_LOW);
    return busy > 0 ? (long) (Math.min(1, busy) * (double) Math.min(NANOS_MAX, entryNanos)) : 0;
  }
}
