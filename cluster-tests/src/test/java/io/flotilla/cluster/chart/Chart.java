package io.flotilla.cluster.chart;

import static org.assertj.core.api.Assertions.assertThat;

import com.marcnuri.helm.Helm;
import com.marcnuri.helm.TemplateCommand;
import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import io.flotilla.node.config.ConfigLoader;
import io.flotilla.node.config.NodeConfig;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** The chart, as release {@code prod} in the namespace {@code events}. */
final class Chart {
  static final Path FOLDER = Path.of(System.getProperty("flotilla.home", ".."), "helm", "flotilla");
  static final String NAMESPACE = "events";

  /** The oldest Kubernetes version that the chart supports. */
  private static final String OLDEST = "1.27.0";

  /** The annotation that marks a hook in the rendered output. */
  static final String NO_HOOK = "was.helm.sh/hook";

  /** Named sets of values that an operator is likely to use. */
  static final Map<String, Map<String, String>> VALUES =
      Map.of(
          "alone",
          Map.of(
              "replicas", "1",
              "founders", "1",
              "security.mode", "none",
              "storage.retainOnDelete", "false",
              "rackLabel", ""),
          "default",
          Map.of(),
          "five",
          Map.of("replicas", "5", "image.digest", "sha256:" + "0".repeat(64)),
          "monitored",
          Map.of(
              "monitoring.serviceMonitor.enabled", "true",
              "monitoring.rules.enabled", "true",
              "monitoring.dashboard.enabled", "true",
              "networkPolicy.enabled", "false"),
          "outside",
          Map.of(
              "service.type", "LoadBalancer",
              "service.nodePort", "30095",
              "service.sourceRanges[0]", "10.0.0.0/8",
              "storage.className", "fast",
              "serviceAccount.create", "false",
              "serviceAccount.name", "brokers",
              "networkPolicy.allowFrom[0].namespaceSelector.matchLabels.team", "orders"),
          "passed",
          Map.ofEntries(
              Map.entry("nameOverride", "events"),
              Map.entry("commonLabels.team", "orders"),
              Map.entry("updateStrategy", "OnDelete"),
              Map.entry("console.enabled", "false"),
              Map.entry("pod.nodeSelector.disk", "nvme"),
              Map.entry("pod.securityContext.supplementalGroups[0]", "2000"),
              Map.entry("extra.env[0].name", "FLOTILLA_TOPICS_RETENTION_TIME"),
              Map.entry("extra.env[0].value", "3d"),
              Map.entry("extra.volumes[0].name", "scratch"),
              Map.entry("extra.volumes[0].emptyDir.sizeLimit", "1Mi"),
              Map.entry("extra.mounts[0].name", "scratch"),
              Map.entry("extra.mounts[0].mountPath", "/scratch"),
              Map.entry("extra.objects[0].apiVersion", "v1"),
              Map.entry("extra.objects[0].kind", "ConfigMap"),
              Map.entry("extra.objects[0].metadata.name", "{{ .Release.Name }}-notes"),
              Map.entry(
                  "extra.objects[0].metadata.labels.app\\.kubernetes\\.io/instance", "prod")));

  private Chart() {}

  /** -Dflotilla.chart.renew=true rewrites the stored files. Review the difference. */
  static boolean renewing() {
    return Boolean.getBoolean("flotilla.chart.renew");
  }

  /** Renders the chart with these values, as Kubernetes model objects. */
  static List<HasMetadata> render(Map<String, String> values) {
    return render(withoutHooks(), values);
  }

  /** The same for an upgrade of a release with this many nodes. */
  static List<HasMetadata> renderUpgrade(int replicas, Map<String, String> values) {
    return renderUpgrade(
        Map.of("replicas", "" + replicas, "founders", "" + Math.min(replicas, 3)), values);
  }

  /** The same for an upgrade of a release with other values. */
  static List<HasMetadata> renderUpgrade(Map<String, String> before, Map<String, String> values) {
    HasMetadata nodes =
        render(before).stream()
            .filter(one -> one.getKind().equals("StatefulSet"))
            .findFirst()
            .orElseThrow();
    String json = new KubernetesSerialization().asJson(nodes);
    String set =
        "fromJson (b64dec \""
            + Base64.getEncoder().encodeToString(json.getBytes(StandardCharsets.UTF_8))
            + "\")";
    Path folder = FOLDER.resolve("../../cluster-tests/target/chart/upgrade");
    return render(copy(folder, text -> alone(text, set)), values);
  }

  /**
   * Renders a copy in which hooks are plain resources, because the library skips hooks. There is no
   * cluster for lookups either.
   *
   * @param set the lookup result for the nodes' StatefulSet
   */
  static String alone(String text, String set) {
    return text.replace("helm.sh/hook", NO_HOOK)
        .replaceAll("lookup \"apps/v1\".*? -}}", set + " -}}")
        .replaceAll("lookup \"batch/v1\".*? -}}", "dict -}}");
  }

  private static List<HasMetadata> render(Path chart, Map<String, String> values) {
    TemplateCommand template =
        new Helm(chart)
            .template()
            .withName("prod")
            .withNamespace(NAMESPACE)
            .withKubeVersion(OLDEST);
    values.forEach(template::set);
    KubernetesSerialization yaml = new KubernetesSerialization();
    Object all =
        yaml.unmarshal(new ByteArrayInputStream(template.call().getBytes(StandardCharsets.UTF_8)));
    List<HasMetadata> resources = new ArrayList<>();
    (all instanceof Collection<?> many ? many : List.of(all))
        .forEach(one -> resources.add((HasMetadata) one));
    return resources;
  }

  private static synchronized Path withoutHooks() {
    return copy(
        FOLDER.resolve("../../cluster-tests/target/chart/flotilla"), text -> alone(text, "dict"));
  }

  /** Copies the chart and edits every file; returns the folder. */
  static Path copy(Path folder, UnaryOperator<String> change) {
    try (Stream<Path> files = Files.walk(FOLDER)) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        Path to = folder.resolve(FOLDER.relativize(file));
        Files.createDirectories(to.getParent());
        Files.writeString(to, change.apply(Files.readString(file)));
      }
      return folder;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  static <T extends HasMetadata> T only(Class<T> type, List<HasMetadata> resources) {
    List<T> found = resources.stream().filter(type::isInstance).map(type::cast).toList();
    assertThat(found).as(type.getSimpleName()).hasSize(1);
    return found.get(0);
  }

  static <T extends HasMetadata> T named(Class<T> type, String name, List<HasMetadata> resources) {
    return resources.stream()
        .filter(type::isInstance)
        .map(type::cast)
        .filter(one -> one.getMetadata().getName().equals(name))
        .findFirst()
        .orElseThrow(() -> new AssertionError("there is no " + type.getSimpleName() + " " + name));
  }

  /** The first resource of a kind that has no Java class. */
  static JsonNode json(String kind, List<HasMetadata> all) {
    return JsonMapper.shared()
        .valueToTree(
            all.stream().filter(one -> one.getKind().equals(kind)).findFirst().orElseThrow());
  }

  /** A founder's configuration, as the node reads it. */
  static NodeConfig node(int id, List<HasMetadata> all, Path folder) throws IOException {
    var pod = only(StatefulSet.class, all).getSpec().getTemplate().getSpec();
    Map<String, String> environment = new HashMap<>(Map.of("FLOTILLA_NODE_ID", "" + id));
    pod.getContainers().get(0).getEnv().stream()
        .filter(variable -> variable.getValue() != null)
        .forEach(variable ->
            environment.put(
                variable.getName(),
                variable.getValue().replace("$(POD_NAME)", "prod-flotilla-" + (id - 1))));
    String yaml = only(ConfigMap.class, all).getData().get("node.yaml");
    return ConfigLoader.load(Files.writeString(folder.resolve("node.yaml"), yaml), environment);
  }
}
