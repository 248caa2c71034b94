package io.flotilla.cli.local;

import com.google.common.primitives.Ints;
import io.flotilla.cli.error.CliException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * {@code up --kafka-port}. A taken port is an error only if the user has just asked for it. Kafka
 * often runs on the same machine, and must not keep a first node from starting.
 *
 * @param first the Kafka port of node 1; 0: none; null: the folder's ports stay
 */
record KafkaPortOption(@Nullable Integer first) {

  static final String VARIABLE = "FLOTILLA_KAFKA_PORT";
  private static final int FIRST_MAX = 65_000;

  static KafkaPortOption of(@Nullable Integer flag, Map<String, String> environment) {
    String text = flag == null ? environment.getOrDefault(VARIABLE, "") : flag.toString();
    Integer first = Ints.tryParse(text);
    if (!text.isEmpty() && (first == null || first < 0 || first > FIRST_MAX)) {
      throw CliException.usage(
          "cannot use " + (flag == null ? VARIABLE : "--kafka-port") + " " + text,
          "it must be between 1 and " + FIRST_MAX + ", or 0 for no Kafka port",
          "flotilla up --kafka-port 19092");
    }
    return new KafkaPortOption(first);
  }

  /** Saves the chosen ports in the folder, for later starts. */
  ClusterFolder saveIn(ClusterFolder folder) throws IOException {
    return first == null ? folder : folder.withKafkaPort(first);
  }

  /**
   * The nodes with the Kafka ports that they can open now.
   *
   * @param note receives a message for each port that was replaced
   */
  List<NodeAddresses> usable(
      ClusterFolder folder, List<NodeAddresses> places, Consumer<String> note) {
    Set<Integer> reserved = new HashSet<>();
    folder.nodes().forEach(node -> reserved.addAll(node.otherPorts()));
    List<NodeAddresses> usable = new ArrayList<>();
    for (NodeAddresses place : places) {
      int port = place.kafkaPort();
      if (port != 0 && (reserved.contains(port) || !Ports.isFree(port))) {
        if (first != null) {
          throw CliException.local(
              "cannot start node " + place.id() + ": its Kafka port " + port + " is taken",
              reserved.contains(port)
                  ? "a node needs it for something else"
                  : "another process listens there",
              "choose another with --kafka-port, or none with --kafka-port 0");
        }
        port = Ports.kafkaInstead(place, other -> !reserved.contains(other) && Ports.isFree(other));
        note.accept(
            "port %d is taken, so node %d serves Kafka clients on port %d"
                .formatted(place.kafkaPort(), place.id(), port));
      }
      reserved.add(port);
      usable.add(place.withKafkaPort(port));
    }
    return usable;
  }

  /** The value for {@code bootstrap.servers}; null if these nodes have no Kafka port. */
  static @Nullable String servers(List<NodeAddresses> places) {
    String servers =
        places.stream()
            .filter(place -> place.kafkaPort() != 0)
            .map(NodeAddresses::kafka)
            .collect(Collectors.joining(","));
    return servers.isEmpty() ? null : servers;
  }
}
