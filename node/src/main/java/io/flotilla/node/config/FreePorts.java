package io.flotilla.node.config;

import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Loopback ports for nodes of tests and of the build. A port that the kernel chooses will not do:
 * it may give the same one to any connection, before the node listens or while it is restarted. So
 * these lie below the kernel's range. Each process has a block of its own, which it reserves by
 * holding the UDP port of the block's first number. Thread-safe.
 */
public final class FreePorts {

  private static final int FIRST = 15_000;
  private static final int BLOCK = 250;
  private static final int BLOCKS = 68;

  private static @Nullable DatagramSocket reservation; // guarded by the class
  private static int taken; // guarded by the class

  private FreePorts() {}

  /** Several ports, as by {@link #take()}. */
  public static List<Integer> take(int count) {
    return IntStream.range(0, count).mapToObj(each -> take()).toList();
  }

  /** A port that nobody listens on. It is given out again after all others of the block. */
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
