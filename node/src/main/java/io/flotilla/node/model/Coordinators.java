package io.flotilla.node.model;

import java.nio.charset.StandardCharsets;
import java.util.zip.CRC32C;

/**
 * The Raft groups that coordinate consumer groups. There is a small fixed number of them. Each is
 * created when a consumer group first needs it. A consumer group's name determines its coordinator.
 * Stateless.
 */
public final class Coordinators {

  /** The first coordinator's group number. Like all internal groups, it is below 1,000. */
  public static final long FIRST = 100;

  /**
   * The number of coordinators. Must never change: it determines each consumer group's coordinator.
   */
  public static final int COUNT = 8;

  private Coordinators() {}

  /** Whether a Raft group is a coordinator. */
  public static boolean isCoordinator(long group) {
    return group >= FIRST && group < FIRST + COUNT;
  }

  /** The Raft group that coordinates a consumer group. */
  public static long of(String consumerGroup) {
    CRC32C crc = new CRC32C();
    crc.update(consumerGroup.getBytes(StandardCharsets.UTF_8));
    return FIRST + Long.remainderUnsigned(crc.getValue(), COUNT);
  }
}
