package io.flotilla.cluster.harness;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A pair of devices that carries packets from one network namespace to another, with the quality of
 * a {@link Link}. It uses netem if the kernel has it, and the program {@code slow-link.c}
 * otherwise. Only packets that are routed to the device pay for it. Not thread-safe.
 */
final class SlowLink implements AutoCloseable {
  private static final boolean NETEM =
      NodeNetwork.sh("unshare --net tc qdisc add dev lo root netem delay 1ms").exitCode() == 0;

  /** Without a rate, netem's jitter reorders packets. */
  private static final long UNLIMITED = 1_000_000_000;

  private final String device;
  private final String from;
  private final @Nullable Process relay;

  /** Creates a device of this name in both namespaces. */
  SlowLink(String device, String from, String to, Link link) {
    this.device = device;
    this.from = from;
    if (NETEM) {
      relay = null;
      createWithNetem(device, from, to, link);
    } else {
      relay = startRelay(device, from, to, link);
    }
    // Replies take another way, so the receiver must not check the reverse path.
    NodeNetwork.require(
        """
        set -e
        ip netns exec %3$s sh -c 'cd /proc/sys/net/ipv4/conf; echo 0 | tee */rp_filter'
        ip -n %3$s link set %1$s up
        ip -n %2$s link set %1$s txqueuelen 5000 up
        """
            .formatted(device, from, to));
  }

  /** Both ends have one address, so they need no ARP. A loss hits one segment, not a burst. */
  private static void createWithNetem(String device, String from, String to, Link link) {
    NodeNetwork.require(
        """
        ip -n %2$s link add %1$s address 02:00:00:00:00:01 arp off gso_max_segs 1 \
          type veth peer name %1$s address 02:00:00:00:00:01 netns %3$s &&
        tc -n %2$s qdisc add dev %1$s root netem \
          delay %4$dms %5$dms loss %6$d%% rate %7$dbps limit %8$d
        """
            .formatted(
                device,
                from,
                to,
                link.delayMs(),
                link.jitterMs(),
                link.lossPercent(),
                link.bytesPerSecond() == 0 ? UNLIMITED : link.bytesPerSecond(),
                link.packetsMax()));
  }

  /** It has the highest priority, so that busy nodes add no delay. It ends with this JVM. */
  private static Process startRelay(String device, String from, String to, Link link) {
    List<String> command =
        Stream.<Object>of(
                "nice",
                "-n-20",
                Compiled.from("slow-link.c"),
                device,
                "/run/netns/" + from,
                "/run/netns/" + to,
                link.delayMs(),
                link.jitterMs(),
                link.lossPercent(),
                link.bytesPerSecond(),
                link.packetsMax())
            .map(Object::toString)
            .toList();
    try {
      Process relay =
          new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.INHERIT).start();
      assertThat(relay.inputReader(UTF_8).readLine()).as("%s", command).isEqualTo("ready");
      return relay;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Deletes the devices with their routes. Packets on their way are lost. */
  @Override
  public void close() {
    if (relay == null) {
      NodeNetwork.require("ip -n " + from + " link del " + device);
    } else {
      relay.destroyForcibly().onExit().join();
    }
  }
}
