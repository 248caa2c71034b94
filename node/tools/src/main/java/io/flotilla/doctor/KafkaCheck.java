package io.flotilla.doctor;

import io.flotilla.client.ClusterDescription;
import io.flotilla.client.NodeDescription;
import io.flotilla.client.NodeDescription.KafkaAddress;
import io.flotilla.text.DisplayFormat;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Checks that Kafka clients can reach each node. Pure. */
final class KafkaCheck {

  private static final Pattern LOOPBACK = Pattern.compile("localhost|127(\\.\\d+){3}|\\[?::1]?");

  private record Advertised(NodeDescription node, KafkaAddress at) {
    String address() {
      return DisplayFormat.address(at.host(), at.port());
    }

    /** A loopback address of a node elsewhere is a forwarded port on one particular machine. */
    boolean isForwarded() {
      return LOOPBACK.matcher(at.host()).matches() && !LOOPBACK.matcher(node.host()).matches();
    }
  }

  private final Finding.Collector found =
      new Finding.Collector(Check.KAFKA_ADDRESSES).shownBy("flotilla", "cluster", "describe");
  private final ClusterDescription cluster;
  private final Map<String, @Nullable String> tried;

  private KafkaCheck(ClusterDescription cluster, Map<String, @Nullable String> tried) {
    this.cluster = cluster;
    this.tried = tried;
  }

  /**
   * @param tried for each address that was tried, why it was unreachable; null if it was reached
   */
  static Finding addresses(ClusterDescription cluster, Map<String, @Nullable String> tried) {
    return new KafkaCheck(cluster, tried).run();
  }

  private Finding run() {
    Map<String, List<Advertised>> listeners = new LinkedHashMap<>();
    Map<String, Integer> owners = new HashMap<>();
    for (NodeDescription node : cluster.nodes()) {
      if (node.kafkaAwaitsUpgrade()) {
        found.warn(
            "node %d refuses Kafka clients at feature level %d: run flotilla cluster upgrade"
                .formatted(node.nodeId(), cluster.features().current()));
      }
      for (KafkaAddress at : node.kafkaAddresses()) {
        Advertised one = new Advertised(node, at);
        listeners.computeIfAbsent(at.listener(), name -> new ArrayList<>()).add(one);
        Integer owner = owners.putIfAbsent(one.address(), node.nodeId());
        if (owner != null && owner != node.nodeId()) {
          found.fail(
              "nodes %d and %d both advertise %s".formatted(owner, node.nodeId(), one.address()));
        }
      }
    }
    List<String> seen = new ArrayList<>();
    listeners.forEach(
        (name, all) -> {
          findMissing(name, all);
          seen.add(name + ": " + reachability(all));
        });
    return found.orOk(
        seen.isEmpty() ? "no node advertises a Kafka address" : String.join("; ", seen));
  }

  private void findMissing(String listener, List<Advertised> all) {
    for (NodeDescription node : cluster.nodes()) {
      if (node.kafkaAddresses().stream().noneMatch(at -> at.listener().equals(listener))) {
        found.warn(
            "node %d lacks the listener %s of node %d: its partitions cannot be used through it"
                .formatted(node.nodeId(), listener, all.get(0).node.nodeId()));
      }
    }
  }

  /**
   * A listener may be meant for another network. So an unreachable address is a problem only if
   * another address of the same listener is reachable.
   */
  private String reachability(List<Advertised> all) {
    if (all.stream().noneMatch(one -> tried.containsKey(one.address()))) {
      return "on all nodes";
    }
    List<Advertised> reached = all.stream().filter(this::isReached).toList();
    if (reached.stream().anyMatch(one -> !one.isForwarded())) {
      for (Advertised one : all) {
        if (!isReached(one) && one.node.state() != NodeDescription.State.UNREACHABLE) {
          found.warn(
              "node %d advertises %s, which this machine cannot reach, unlike %s: %s"
                  .formatted(
                      one.node.nodeId(),
                      one.address(),
                      reached.get(0).address(),
                      tried.get(one.address())));
        }
      }
    }
    return reached.size() + " of " + all.size() + " reached from here";
  }

  private boolean isReached(Advertised one) {
    return tried.containsKey(one.address()) && tried.get(one.address()) == null;
  }
}
