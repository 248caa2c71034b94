package io.flotilla.cluster.chart;

import com.github.dockerjava.api.DockerClient;
import com.github.dockerjava.api.async.ResultCallback;
import com.github.dockerjava.api.command.CreateContainerCmd;
import com.github.dockerjava.api.command.WaitContainerResultCallback;
import com.github.dockerjava.api.model.AccessMode;
import com.github.dockerjava.api.model.Bind;
import com.github.dockerjava.api.model.Capability;
import com.github.dockerjava.api.model.Frame;
import com.github.dockerjava.api.model.HostConfig;
import com.github.dockerjava.api.model.Volume;
import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.api.model.Container;
import io.fabric8.kubernetes.api.model.EnvVar;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodSpec;
import io.fabric8.kubernetes.api.model.Probe;
import io.fabric8.kubernetes.api.model.Quantity;
import io.fabric8.kubernetes.api.model.SecurityContext;
import io.fabric8.kubernetes.api.model.VolumeMount;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.flotilla.ca.ClusterFile;
import io.flotilla.cluster.container.DockerNetwork;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.testcontainers.DockerClientFactory;

/**
 * Runs the pods of a rendered StatefulSet as containers. Applies command, environment, mounts,
 * users, privileges and memory as a kubelet would, as far as Docker can. Pod names resolve as they
 * would through the headless service. Confined to the test's thread.
 */
final class Pods implements AutoCloseable {
  private static final String RACK = "zone-a";
  private static final String DOMAIN = "." + Chart.NAMESPACE + ".svc";
  private static final int RUN_SECONDS_MAX = 180;

  private final DockerClient docker = DockerClientFactory.lazyClient();
  private final String name = "flotilla-pods-" + Long.toHexString(System.nanoTime());
  private final DockerNetwork network = new DockerNetwork(name);
  private final StatefulSet set;
  private final Path folder;
  private final Map<Integer, String> containers = new LinkedHashMap<>();

  /** The result of a container that has exited. */
  record Ended(int exitCode, String output) {}

  /**
   * @param folder for the files of the ConfigMap
   */
  Pods(StatefulSet set, ConfigMap map, Path folder) throws IOException {
    this.set = set;
    this.folder = folder;
    Path config = Files.createDirectory(folder.resolve("config"));
    for (Map.Entry<String, String> file : map.getData().entrySet()) {
      Files.writeString(config.resolve(file.getKey()), file.getValue());
    }
    Path secret = Files.createDirectory(folder.resolve("secret"));
    ClusterFile.create(Instant.now()).write(secret.resolve(ClusterFile.NAME));
    // A kubelet's permissions. The test's default may be owner-only, unreadable for a node.
    for (Path each : List.of(folder, config, secret, clusterFile())) {
      Files.setPosixFilePermissions(each, PosixFilePermissions.fromString("rwxr-xr-x"));
    }
    network.create();
  }

  /** The folder with the contents of the Secret. */
  Path secret() {
    return folder.resolve("secret");
  }

  Path clusterFile() {
    return secret().resolve(ClusterFile.NAME);
  }

  private PodSpec pod() {
    return set.getSpec().getTemplate().getSpec();
  }

  private Container container() {
    return pod().getContainers().get(0);
  }

  String address(int node) {
    return network.address(node);
  }

  /** Starts the pod whose ordinal is the node id minus one. Its volume is new the first time. */
  void start(int node) {
    String id =
        containers.computeIfAbsent(
            node,
            number ->
                create(pod(), container(), binds(number), host(number))
                    .withName(name + "-" + number)
                    .withIpv4Address(network.address(number))
                    .withAliases(
                        host(number) + "." + set.getSpec().getServiceName() + DOMAIN,
                        set.getMetadata().getName() + DOMAIN) // The client service's name.
                    .exec()
                    .getId());
    docker.startContainerCmd(id).exec();
  }

  /** Runs the init containers; returns the result of the first that fails, or else the last. */
  Ended runInit(int node) {
    Ended last = new Ended(0, "");
    for (Container each : pod().getInitContainers()) {
      if (last.exitCode() == 0) {
        last = run(create(pod(), each, files(pod(), each), host(node)));
      }
    }
    return last;
  }

  /** Runs a pod to completion beside the nodes. */
  Ended run(Pod other) {
    Container only = other.getSpec().getContainers().get(0);
    PodSpec pod = other.getSpec();
    return run(create(pod, only, files(pod, only), other.getMetadata().getName()));
  }

  private Ended run(CreateContainerCmd command) {
    String id = command.exec().getId();
    try {
      docker.startContainerCmd(id).exec();
      int exitCode =
          docker
              .waitContainerCmd(id)
              .exec(new WaitContainerResultCallback())
              .awaitStatusCode(RUN_SECONDS_MAX, TimeUnit.SECONDS);
      return new Ended(exitCode, output(id));
    } finally {
      docker.removeContainerCmd(id).withForce(true).withRemoveVolumes(true).exec();
    }
  }

  private String host(int node) {
    return set.getMetadata().getName() + "-" + (node - 1);
  }

  private CreateContainerCmd create(
      PodSpec pod, Container container, List<Bind> binds, String host) {
    SecurityContext rights = container.getSecurityContext();
    HostConfig options =
        new HostConfig()
            .withNetworkMode(name)
            .withBinds(binds)
            .withTmpFs(temporary(pod, container))
            .withReadonlyRootfs(rights.getReadOnlyRootFilesystem())
            .withCapDrop(
                rights.getCapabilities().getDrop().stream()
                    .map(Capability::valueOf)
                    .toArray(Capability[]::new))
            .withSecurityOpts(List.of("no-new-privileges"))
            .withMemory(memory(container));
    CreateContainerCmd command =
        docker
            .createContainerCmd(DockerNetwork.IMAGE)
            .withHostName(host)
            .withUser(
                pod.getSecurityContext().getRunAsUser()
                    + ":"
                    + pod.getSecurityContext().getRunAsGroup())
            .withHostConfig(options)
            .withEnv(container.getEnv().stream().map(each -> variable(each, host)).toList())
            .withCmd(container.getArgs());
    return container.getCommand().isEmpty()
        ? command
        : command.withEntrypoint(container.getCommand());
  }

  /** Resolves the pod's name, which other variables refer to, its UID and the zone label. */
  private static String variable(EnvVar variable, String pod) {
    String value = variable.getValue();
    if (value == null) {
      value =
          switch (variable.getValueFrom().getFieldRef().getFieldPath()) {
            case "metadata.name" -> pod;
            case "metadata.uid" -> UUID.randomUUID().toString();
            default -> RACK;
          };
    }
    if (variable.getName().equals("FLOTILLA_JAVA_OPTS")) { // Tests are too short for C2.
      value += " " + System.getProperty("flotilla.node.java-opts", "");
    }
    return variable.getName() + "=" + value.replace("$(POD_NAME)", pod);
  }

  private List<Bind> binds(int node) {
    List<Bind> binds = new ArrayList<>(files(pod(), container()));
    for (VolumeMount mount : container().getVolumeMounts()) {
      if (set.getSpec().getVolumeClaimTemplates().stream()
          .anyMatch(claim -> claim.getMetadata().getName().equals(mount.getName()))) {
        binds.add(
            new Bind(name + "-" + mount.getName() + "-" + node, new Volume(mount.getMountPath())));
      }
    }
    return binds;
  }

  /** The files of the ConfigMap and the Secret, at the container's mount paths. */
  private List<Bind> files(PodSpec pod, Container container) {
    List<Bind> binds = new ArrayList<>();
    for (VolumeMount mount : container.getVolumeMounts()) {
      pod.getVolumes().stream()
          .filter(v -> v.getName().equals(mount.getName()))
          .filter(v -> v.getSecret() != null || v.getConfigMap() != null)
          .map(v -> folder.resolve(v.getSecret() == null ? "config" : "secret"))
          .map(from -> new Bind(from.toString(), new Volume(mount.getMountPath()), AccessMode.ro))
          .forEach(binds::add);
    }
    return binds;
  }

  private static Map<String, String> temporary(PodSpec pod, Container container) {
    Map<String, String> folders = new LinkedHashMap<>();
    for (VolumeMount mount : container.getVolumeMounts()) {
      pod.getVolumes().stream()
          .filter(v -> v.getName().equals(mount.getName()) && v.getEmptyDir() != null)
          .map(v -> Quantity.getAmountInBytes(v.getEmptyDir().getSizeLimit()))
          .forEach(bytes -> folders.put(mount.getMountPath(), "exec,size=" + bytes));
    }
    return folders;
  }

  private static long memory(Container container) {
    return Quantity.getAmountInBytes(container.getResources().getLimits().get("memory"))
        .longValueExact();
  }

  /** Runs a probe as the kubelet would; returns whether it succeeds. */
  boolean passes(int node, Probe probe) throws IOException, InterruptedException {
    if (probe.getExec() != null) {
      return exec(node, probe.getExec().getCommand()) == 0;
    }
    String port = probe.getHttpGet().getPort().getStrVal();
    int number =
        container().getPorts().stream()
            .filter(p -> p.getName().equals(port))
            .findFirst()
            .orElseThrow()
            .getContainerPort();
    URI uri = URI.create("http://" + address(node) + ":" + number + probe.getHttpGet().getPath());
    HttpURLConnection connection = (HttpURLConnection) uri.toURL().openConnection();
    connection.setConnectTimeout(probe.getTimeoutSeconds() == null ? 1_000 : 5_000);
    connection.setReadTimeout(connection.getConnectTimeout());
    int status = connection.getResponseCode();
    return status >= HttpURLConnection.HTTP_OK && status < HttpURLConnection.HTTP_BAD_REQUEST;
  }

  /** Runs the preStop hook to completion; returns its exit code. */
  long preStop(int node) throws InterruptedException {
    return exec(node, container().getLifecycle().getPreStop().getExec().getCommand());
  }

  private long exec(int node, List<String> command) throws InterruptedException {
    String exec =
        docker
            .execCreateCmd(containers.get(node))
            .withCmd(command.toArray(String[]::new))
            .withAttachStdout(true) // Otherwise Docker does not wait for it.
            .exec()
            .getId();
    docker.execStartCmd(exec).exec(new ResultCallback.Adapter<Frame>()).awaitCompletion();
    return docker.inspectExecCmd(exec).exec().getExitCodeLong();
  }

  /** Sends SIGTERM; returns the exit code, which is 137 if the grace period ran out. */
  long stop(int node) {
    String id = containers.get(node);
    docker
        .stopContainerCmd(id)
        .withTimeout(pod().getTerminationGracePeriodSeconds().intValue())
        .exec();
    return docker.inspectContainerCmd(id).exec().getState().getExitCodeLong();
  }

  String log(int node) {
    return output(Objects.requireNonNull(containers.get(node)));
  }

  private String output(String id) {
    StringBuilder output = new StringBuilder();
    ResultCallback.Adapter<Frame> frames =
        new ResultCallback.Adapter<>() {
          @Override
          public void onNext(Frame frame) {
            output.append(new String(frame.getPayload(), StandardCharsets.UTF_8));
          }
        };
    docker.logContainerCmd(id).withStdOut(true).withStdErr(true).withTail(60).exec(frames);
    try {
      frames.awaitCompletion();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted while reading what " + id + " said", e);
    }
    return output.toString();
  }

  @Override
  public void close() {
    containers.forEach((node, id) -> {
      docker.removeContainerCmd(id).withForce(true).withRemoveVolumes(true).exec();
      set.getSpec()
          .getVolumeClaimTemplates()
          .forEach(claim ->
              docker
                  .removeVolumeCmd(name + "-" + claim.getMetadata().getName() + "-" + node)
                  .exec());
    });
    network.remove();
  }
}
