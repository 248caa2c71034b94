package io.flotilla.cluster.chart;

import static io.flotilla.cluster.chart.Chart.json;
import static io.flotilla.cluster.chart.Chart.named;
import static io.flotilla.cluster.chart.Chart.only;
import static io.flotilla.cluster.chart.Chart.render;
import static io.flotilla.cluster.chart.ValuesTest.refused;
import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.ContainerPort;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.Service;
import io.fabric8.kubernetes.api.model.ServicePort;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.fabric8.kubernetes.api.model.networking.v1.NetworkPolicy;
import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import io.flotilla.node.config.KafkaConfig.Listener;
import io.flotilla.node.config.NodeConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** Each address that a node advertises to Kafka clients leads to its pod. */
class ChartKafkaTest {

  private static final String ADVERTISED = "kafka.external.advertised";

  static final Map<String, String> EXTERNAL =
      Map.ofEntries(
          Map.entry("kafka.enabled", "true"),
          Map.entry(ADVERTISED, "kafka-{id}.example.org:{30091+id}"),
          Map.entry("kafka.external.annotations.hostname", "kafka-{id}.example.org"),
          Map.entry("kafka.external.sourceRanges[0]", "10.0.0.0/8"));

  @TempDir Path folder;

  private static Map<String, String> external(String key, String value) {
    Map<String, String> values = new HashMap<>(EXTERNAL);
    values.put(key, value);
    return values;
  }

  @Test
  void nothingIsOpenByDefault() {
    assertThat(new KubernetesSerialization().asJson(render(Map.of()))).doesNotContain("kafka");
  }

  @Test
  void clientsInsideStartAtAServiceThatTheCertificateNames() throws IOException {
    List<HasMetadata> all = render(Map.of("kafka.enabled", "true", "service.type", "LoadBalancer"));
    NodeConfig node = Chart.node(1, all, folder);
    Service service = named(Service.class, "prod-flotilla-kafka", all);

    assertThat(node.kafka().listeners(node.self()))
        .containsExactly(
            new Listener(
                "main",
                target(service, all),
                "prod-flotilla-0.prod-flotilla-nodes.events.svc",
                9092),
            new Listener("single", 9094, "localhost", 9094));
    assertThat(node.kafka().host()).isEqualTo("0.0.0.0");
    assertThat(node.security().names()).contains("prod-flotilla-kafka.events.svc");
    assertThat(service.getSpec().getType()).as("it is not exposed").isNull();
    assertThat(admitted(all)).containsExactly("grpc", "console", "kafka");
  }

  @Test
  void eachNodeHasAServiceAtItsExternalAddress() throws IOException {
    List<HasMetadata> all = render(EXTERNAL);

    for (int id = 1; id <= 3; id++) {
      NodeConfig node = Chart.node(id, all, folder);
      Service service = named(Service.class, "prod-flotilla-kafka-" + id, all);
      String host = service.getMetadata().getAnnotations().getOrDefault("hostname", "");
      assertThat(node.kafka().listeners(node.self()))
          .contains(new Listener("external", target(service, all), host, port(service).getPort()));
      assertThat(service.getSpec().getSelector())
          .containsEntry("statefulset.kubernetes.io/pod-name", "prod-flotilla-" + (id - 1));
      assertThat(service.getSpec().getLoadBalancerSourceRanges()).containsExactly("10.0.0.0/8");
    }
    assertThat(admitted(all)).contains("kafka-external");

    List<HasMetadata> nodePorts = render(external("kafka.external.type", "NodePort"));
    assertThat(port(named(Service.class, "prod-flotilla-kafka-3", nodePorts)).getNodePort())
        .isEqualTo(30_094);
  }

  @Test
  void certManagerSignsTheExternalNames() {
    JsonNode certificate =
        json("Certificate", render(external("security.certManager.issuer", "ca")));

    assertThat(certificate.at("/spec/dnsNames"))
        .map(JsonNode::asString)
        .contains("prod-flotilla-kafka.events.svc", "kafka-1.example.org", "kafka-3.example.org");
  }

  @Test
  void scalingAddsServicesAndRestartsNoNode() {
    List<HasMetadata> five = render(external("replicas", "5"));

    assertThat(port(named(Service.class, "prod-flotilla-kafka-5", five)).getPort())
        .isEqualTo(30_096);
    assertThat(only(StatefulSet.class, five).getSpec().getTemplate())
        .isEqualTo(only(StatefulSet.class, render(EXTERNAL)).getSpec().getTemplate());
  }

  @Test
  void addressesThatCannotWorkAreRefused() {
    refused(external("kafka.enabled", "false"), "needs kafka.enabled=true");
    refused(external(ADVERTISED, "example.org:9092"), "gives all nodes the same address");
    refused(external(ADVERTISED, "kafka-{id}.example.org"), "advertised");
    refused(Map.of("config.kafka.port", "9092"), "set kafka.enabled and kafka.external instead");
    Map<String, String> onePort = external(ADVERTISED, "kafka-{id}.example.org:30092");
    onePort.put("kafka.external.type", "NodePort");
    refused(onePort, "each node needs its own port");
  }

  private static ServicePort port(Service service) {
    return service.getSpec().getPorts().get(0);
  }

  /** The container's port that a service leads to. */
  private static int target(Service service, List<HasMetadata> all) {
    var pod = only(StatefulSet.class, all).getSpec().getTemplate().getSpec();
    return pod.getContainers().get(0).getPorts().stream()
        .filter(port -> port.getName().equals(port(service).getTargetPort().getStrVal()))
        .mapToInt(ContainerPort::getContainerPort)
        .findFirst()
        .orElseThrow();
  }

  private static List<String> admitted(List<HasMetadata> all) {
    return only(NetworkPolicy.class, all).getSpec().getIngress().get(0).getPorts().stream()
        .map(port -> port.getPort().getStrVal())
        .toList();
  }
}
