package io.flotilla.node.config;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Allocates loopback ports for nodes in tests and in the build. Ephemeral ports are not safe: the
 * kernel may give one to another connection before the node listens, or while it restarts. So these
 * ports are below the ephemeral range. Each process reserves its own block by binding the block's
 * first number as a UDP port. Thread-safe.
 */
public final class FreePorts {

  private static final int FIRST = 15_000;
  private static final int BLOCK = 250;
  private static final int BLOCKS = 68;

  @GuardedBy("FreePorts.class")
  private static @Nullable DatagramSocket reservation;

  @GuardedBy("FreePorts.class")
  private static int taken;

  private FreePorts() {}

  /** Several ports, as by {@link #take()}. */
  public static List<Integer> take(int count) {
    return IntStream.range(0, count).mapToObj(each -> take()).toList();
  }

  /** Takes this many consecutive ports, and returns the first. */
  public static synchronized int takeInARow(int count) {
    for (int i = 0; i < BLOCK; i++) {
      List<Integer> ports = take(count);
      if (ports.get(count - 1) - ports.get(0) == count - 1) {
        return ports.get(0);
      }
    }
    throw new IllegalStateException("there are no " + count + " free ports in a row");
  }

  /** Returns an unused port. It is reused only after all other ports of the block. */
  public static synchronized int take() {
    if (reservation == null) {
      reservation = reserve();
    }
    int first = reservation.getLocalPort();
    IOException last = null;
    for (int i = 0; i < BLOCK; i++) {
      int port = first + taken++ % BLOCK;
      try (ServerSocket probe = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
        return probe.getLocalPort();
      } catch (IOException e) {
        last = e;
      }
    }
    throw new IllegalStateException("all " + BLOCK + " ports from " + first + " are in use", last);
  }

  private static DatagramSocket reserve() {
    int start = ThreadLocalRandom.current().nextInt(BLOCKS);
    IOException last = null;
    for (int i = 0; i < BLOCKS; i++) {
      try {
        int first = FIRST + (start + i) % BLOCKS * BLOCK;
        return new DatagramSocket(first, InetAddress.getLoopbackAddress());
      } catch (IOException e) {
        last = e;
      }
    }
    throw new IllegalStateException("other processes have reserved all blocks of ports", last);
  }
}
