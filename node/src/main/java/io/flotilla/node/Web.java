package io.flotilla.node;

import io.flotilla.certs.NodeTls;
import io.flotilla.console.Console;
import io.flotilla.node.config.NodeConfig;
import io.flotilla.node.grpc.GrpcServer;
import io.flotilla.node.http.ConsoleEndpoint;
import io.flotilla.node.http.HttpEndpoint;
import io.flotilla.node.security.NodeSecurity;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * A node's HTTP endpoints: health, metrics and the console. If no login is required, all three
 * share one port. Otherwise the console has its own HTTPS port. Thread-safe.
 */
final class Web implements AutoCloseable {

  private final @Nullable Console console;
  private final HttpEndpoint http;
  private final @Nullable ConsoleEndpoint secured;

  /**
   * @param notReady why the node is not ready; empty if it is ready
   * @param partitions returns the partition metrics of one topic, or of all topics
   */
  Web(
      NodeConfig config,
      NodeSecurity security,
      GrpcServer grpc,
      Supplier<String> notReady,
      Supplier<String> metrics,
      UnaryOperator<String> partitions) {
    NodeTls tls = security.tls();
    console = Consoles.of(config, tls, grpc);
    http =
        new HttpEndpoint(
            config.http(),
            notReady,
            metrics,
            config.metrics().partitions() ? partitions : null,
            tls == null ? console : null,
            security,
            grpc.budget());
    secured =
        tls == null || console == null
            ? null
            : new ConsoleEndpoint(config.http(), console, tls, grpc.budget());
  }

  void start() {
    http.start();
    if (secured != null) {
      secured.start();
    }
  }

  /** Closes the console, which is a client of this node. */
  void closeConsole() {
    if (secured != null) {
      secured.close();
    }
    if (console != null) {
      console.close();
    }
  }

  @Override
  public void close() {
    http.close();
  }
}
