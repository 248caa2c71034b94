package io.flotilla.node;

import io.flotilla.node.broker.Broker;
import io.flotilla.node.config.NodeConfig;
import io.flotilla.node.kafka.KafkaServer;
import io.flotilla.node.security.NodeSecurity;
import java.time.Duration;
import java.util.Optional;

/** The node's Kafka listener, if it has one. Otherwise none of its classes is loaded. */
final class KafkaPorts {
  private static final Duration DRAIN_MAX = Duration.ofSeconds(1);

  private final Optional<KafkaServer> server;

  KafkaPorts(NodeConfig config, Broker broker, NodeSecurity security) {
    boolean closed = config.kafka().listeners(config.self()).isEmpty();
    server = closed ? Optional.empty() : Optional.of(new KafkaServer(config, broker, security));
  }

  void start() {
    server.ifPresent(open -> open.start());
  }

  void shutdown(boolean killed) {
    server.ifPresent(open -> open.shutdown(killed ? Duration.ZERO : DRAIN_MAX));
  }

  void close() {
    server.ifPresent(open -> open.close());
  }
}
