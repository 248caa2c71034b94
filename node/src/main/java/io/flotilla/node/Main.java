package io.flotilla.node;

import io.flotilla.node.config.ConfigException;
import io.flotilla.node.config.ConfigLoader;
import io.flotilla.node.config.NodeConfig;
import io.flotilla.node.disk.DiskFault;
import io.flotilla.node.disk.DurableFiles;
import io.flotilla.node.grpc.access.ClusterFileFetch;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.Security;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.logging.Level;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs one node: {@code Main [--config FILE] [--join SERVERS] [--data DIR]}. SIGTERM stops it, exit
 * code 0.
 */
public final class Main {

  private static final Logger LOG = LoggerFactory.getLogger(Main.class);
  private static final int USAGE = 2;

  /** Arguments that stand for settings. */
  private static final Map<String, String> VARIABLES =
      Map.of("--join", "FLOTILLA_CLUSTER_JOIN", "--data", "FLOTILLA_NODE_DIR");

  /** Held here, since the JDK forgets the level of a logger that nobody holds. */
  private static final java.util.logging.Logger RATIS_NETWORK =
      java.util.logging.Logger.getLogger("org.apache.ratis.thirdparty");

  /**
   * How long Java keeps the addresses of a name, in seconds, and that there is none: nodes may be
   * given others at any time, in containers above all. The first is Java's own, the second gRPC's.
   */
  private static final String NAMES_KEPT = "networkaddress.cache.ttl";

  private static final String NO_NAMES_KEPT = "networkaddress.cache.negative.ttl";

  private static final Pattern SIGNAL_HANDLER = Pattern.compile("SIG(TERM|INT|HUP) handler");

  /** A file in the data folder of a node that was removed from its cluster, for who started it. */
  private static final String REMOVED = "removed";

  private static volatile boolean removed;

  private Main() {}

  public static void main(String[] args) {
    Locale.setDefault(Locale.ROOT); // Numbers are written by the digits that others read.
    Map<String, String> environment = new HashMap<>(System.getenv());
    Path file = null;
    for (int i = 0; i + 1 < args.length; i += 2) {
      if (args[i].equals("--config")) {
        file = Path.of(args[i + 1]);
      } else if (VARIABLES.containsKey(args[i])) {
        environment.put(VARIABLES.get(args[i]), args[i + 1]);
      }
    }
    Security.setProperty(NAMES_KEPT, "5");
    Security.setProperty(NO_NAMES_KEPT, "1");
    System.setProperty(NAMES_KEPT, "5");
    // Or anybody at the console's port could make the node repeat handshakes without end.
    System.setProperty("jdk.tls.rejectClientInitiatedRenegotiation", "true");
    // Netty's events for the flight recorder cost a fortieth of a start, also when none runs.
    System.setProperty("io.grpc.netty.shaded.io.netty.jfr.enabled", "false");
    // The networking library under Ratis logs by the JDK's own logger, to standard error.
    RATIS_NETWORK.setLevel(Level.WARNING);
    NetworkLogFilter.install();
    DurableFiles.onSyncFailure(Main::halt);
    try {
      ConfigLoader.Loaded loaded = ConfigLoader.read(file, environment);
      // What holds until the next start, whatever the file says by then.
      LOG.info("settings from {}: {}", file == null ? "the environment" : file, loaded.given());
      ClusterFileFetch.ifMissing(loaded.config(), environment);
      NodeConfig config = Joining.complete(loaded.config());
      ExternalProxySelector.install(config);
      NativeHeap.keepTrimmed();
      run(config);
    } catch (ConfigException e) {
      System.err.println("error: cannot start with " + e.getMessage());
      System.exit(USAGE);
    } catch (RemovedNodeException e) {
      LOG.warn("{}", e.getMessage());
      Runtime.getRuntime().halt(0); // Or whoever starts what has failed would do so for ever.
    } catch (Exception e) {
      if (removed) {
        LOG.debug("start aborted: the node was removed", e);
        return;
      }
      LOG.error("node cannot start: {}", e.getMessage(), e);
      if (DiskFault.isFull(e)) {
        LOG.error("node ended: {}", DiskFault.advice(e));
      }
      System.exit(1);
    }
  }

  private static void run(NodeConfig config) throws InterruptedException {
    new HostNames(config).await();
    FlotillaNode node = new FlotillaNode(config, Main::halt);
    CountDownLatch stopped = new CountDownLatch(1);
    Thread hook =
        new Thread(
            () -> {
              boolean asked = asked();
              boolean clean = stop(node);
              stopped.countDown();
              // An exit code of 128 + 15 would call a clean stop a failure.
              Runtime.getRuntime().halt(removed || (asked && clean) ? 0 : 1);
            },
            "flotilla-stop");
    Runtime.getRuntime().addShutdownHook(hook);
    node.whenRemoved(() -> new Thread(() -> leave(node, config.dir()), "flotilla-end").start());
    try {
      node.start();
    } catch (RemovedNodeException e) {
      note(config.dir());
      throw e;
    }
    stopped.await();
  }

  /** It may still be starting, which fails then, and must not decide the exit code. */
  private static void leave(FlotillaNode node, Path dir) {
    removed = true;
    stop(node);
    note(dir);
    Runtime.getRuntime().halt(0);
  }

  private static void note(Path dir) {
    try {
      Files.writeString(dir.resolve(REMOVED), "This node was removed from its cluster.\n");
    } catch (IOException e) {
      LOG.warn("{} cannot be written", dir.resolve(REMOVED), e);
    }
  }

  /**
   * Whether a signal ends the process, and not a failed start, or a library that gave up. Java runs
   * the exit on a thread that it names after the signal, and tells it nowhere else.
   */
  private static boolean asked() {
    return Thread.getAllStackTraces().keySet().stream()
        .anyMatch(thread -> SIGNAL_HANDLER.matcher(thread.getName()).matches());
  }

  /** What fails while stopping is told: a hook's exception ends in the exit code of the signal. */
  private static boolean stop(FlotillaNode node) {
    try {
      node.close();
      return true;
    } catch (RuntimeException e) {
      LOG.error("node did not stop cleanly; its next start reads its Raft log again", e);
      return false;
    }
  }

  /**
   * A fault after which going on could lose or falsify data: stop at once, and say why.
   * Synchronized so that one fault is told, and whoever comes with another waits for the end.
   */
  private static synchronized void halt(String what, Throwable cause) {
    LOG.error("node stops at once: {}", what, cause);
    LOG.error(
        "node ended; what was acknowledged is on other nodes or in its Raft log: {}",
        DiskFault.advice(cause));
    Runtime.getRuntime().halt(1);
  }
}
