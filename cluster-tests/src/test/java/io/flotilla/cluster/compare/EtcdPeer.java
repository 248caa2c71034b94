package io.flotilla.cluster.compare;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/**
 * Three etcd members with their defaults. Like Flotilla, etcd has gRPC, Raft and fsync. It takes
 * only {@link Workload#PYTHON_1}, with a Put for each event.
 */
final class EtcdPeer implements Peer {
  private static final List<Integer> MEMBERS = List.of(1, 2, 3);

  private final int port;
  private final Path home;
  private final Path folder;
  private final List<Process> members = new ArrayList<>();

  /**
   * @param port the first of six ports
   */
  EtcdPeer(int port, Path home, Path folder) {
    this.port = port;
    this.home = home;
    this.folder = folder;
  }

  @Override
  public String name() {
    return "etcd";
  }

  private String peerUrl(int member) {
    return "http://127.0.0.1:" + (port + MEMBERS.size() + member - 1);
  }

  @Override
  public void start() {
    String cluster =
        MEMBERS.stream().map(n -> "m" + n + "=" + peerUrl(n)).collect(Collectors.joining(","));
    try {
      Files.createDirectories(folder);
      for (int member : MEMBERS) {
        String clients = "http://127.0.0.1:" + (port + member - 1);
        members.add(
            new ProcessBuilder(
                    "etcd",
                    "--name=m" + member,
                    "--listen-client-urls=" + clients,
                    "--advertise-client-urls=" + clients,
                    "--listen-peer-urls=" + peerUrl(member),
                    "--initial-advertise-peer-urls=" + peerUrl(member),
                    "--initial-cluster=" + cluster)
                .directory(folder.toFile())
                .redirectErrorStream(true)
                .redirectOutput(folder.resolve(member + ".log").toFile())
                .start());
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public List<Long> pids() {
    return members.stream().map(Process::pid).toList();
  }

  @Override
  public JsonNode run(Workload load, int warmSeconds, int seconds) {
    return PythonLoad.run(home, "etcd", "127.0.0.1:" + port, pids(), load, warmSeconds, seconds);
  }

  @Override
  public void close() {
    members.forEach(member -> member.destroyForcibly().onExit().join());
  }
}
