package io.flotilla.testing;

import io.flotilla.node.FlotillaNode;
import io.flotilla.node.config.ClusterNode;
import io.flotilla.node.config.NodeConfig;
import io.flotilla.text.DisplayFormat;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A node of the cluster, which a test may stop or kill and start again. Stopped nodes are restarted
 * after each test. For one thread at a time; the calls block.
 */
public final class NodeHandle {

  private final NodeConfig config;
  private volatile @Nullable FlotillaNode running;

  /** The fatal error that stopped the node. It is reported to later tests. */
  private volatile @Nullable Throwable fatal;

  NodeHandle(NodeConfig config) {
    this.config = config;
  }

  /** Its id, from 1. */
  public int id() {
    return config.id();
  }

  /** Its address, {@code host:port}. */
  public String server() {
    ClusterNode self = config.self();
    return DisplayFormat.address(self.host(), self.grpcPort());
  }

  /** Its address for Kafka clients, {@code host:port}. */
  public String kafkaServer() {
    return DisplayFormat.address(config.self().host(), config.kafka().port());
  }

  /** Whether it was started, and neither stopped nor killed since. */
  public boolean running() {
    return running != null;
  }

  /**
   * Stops the node gracefully: it transfers its leaderships first. Does nothing if it is stopped.
   */
  public void stop() {
    end(FlotillaNode::close);
  }

  /**
   * Simulates a crash, as far as that is possible inside a running process. Connections are cut,
   * and the other nodes have to detect that their leader is gone. Data that the store had only in
   * memory is lost, and is restored from the Raft log at the next start. Does nothing if the node
   * is not running.
   *
   * <p>Unlike in a real crash, files are closed cleanly, and entries that the log had accepted are
   * written. So there are no torn writes, and an event whose publisher was disconnected may be
   * stored afterwards. The project's cluster tests cover killed processes, network partitions and
   * disk failures.
   */
  public void kill() {
    end(FlotillaNode::kill);
  }

  private synchronized void end(Consumer<FlotillaNode> how) {
    FlotillaNode node = running;
    running = null;
    if (node != null) {
      how.accept(node);
    }
  }

  /**
   * Starts the node with its data on disk, and returns when it serves. Does nothing if it is
   * running.
   */
  public synchronized void start() {
    if (running != null) {
      return;
    }
    FlotillaNode node = new FlotillaNode(config, this::gaveUp);
    try {
      node.start();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      node.close();
      throw new IllegalStateException("interrupted while node " + id() + " started", e);
    } catch (RuntimeException e) {
      node.close();
      throw e;
    }
    running = node;
  }

  private void gaveUp(String what, Throwable cause) {
    fatal =
        new IllegalStateException("node " + id() + " would have ended its process: " + what, cause);
  }

  @Nullable Throwable fatal() {
    return fatal;
  }

  @Override
  public String toString() {
    return "node " + id();
  }
}
