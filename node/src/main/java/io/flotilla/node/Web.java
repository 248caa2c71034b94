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
 * A node's HTTP endpoints: health, metrics and the console. The console is on the same port where
 * nobody has to log in, and else on an encrypted one. Thread-safe.
 */
final class Web implements AutoCloseable {

  private final @Nullable Console console;
  private final HttpEndpoint http;
  private final @Nullable ConsoleEndpoint secured;

  /**
   * @param notReady why the node does not serve; empty = it does
   * @param partitions metrics of the partitions of a topic, or of all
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
            security);
    secured =
        tls == null || console == null ? null : new ConsoleEndpoint(config.http(), console, tls);
  }

  void start() {
    http.start();
    if (secured != null) {
      secured.start();
    }
  }

  /** Ends the console, which is a client of this node. */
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
