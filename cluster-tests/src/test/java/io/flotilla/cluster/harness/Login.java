package io.flotilla.cluster.harness;

import io.flotilla.ca.ClusterFile;
import io.flotilla.client.FlotillaClient;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Connects clients to a running cluster. If it is secured, they log in as a user with the role
 * admin. The cluster file's own tokens would expire during a long run. Thread-safe.
 */
public final class Login {
  private final TestCluster cluster;
  private @Nullable String token;

  Login(TestCluster cluster) {
    this.cluster = cluster;
  }

  /** A new Java client. */
  public FlotillaClient client() {
    return file()
        .map(file -> client(file, token(file)))
        .orElseGet(() -> FlotillaClient.connect(cluster.servers()));
  }

  private FlotillaClient client(ClusterFile file, String bearer) {
    return FlotillaClient.builder(cluster.servers())
        .trust(file.trust())
        .token(() -> bearer)
        .build();
  }

  /** A new connection to a node. */
  public Wire wire(int id) {
    NodeProcess node = cluster.node(id);
    return file()
        .map(file -> Wire.to(node.host(), node.clientPort(), file, () -> token(file)))
        .orElseGet(() -> Wire.to(node));
  }

  /** Empty if the cluster is not secured. */
  public Optional<String> metricsToken() {
    return file().map(ClusterFile::metricsToken);
  }

  private synchronized String token(ClusterFile file) {
    if (token == null) {
      try (FlotillaClient owner = client(file, file.adminToken("test", Instant.now()))) {
        token = owner.access().createUser("load", List.of("admin"), List.of());
      }
    }
    return token;
  }

  private Optional<ClusterFile> file() {
    Path path = cluster.node(1).clusterFile();
    try {
      return path == null ? Optional.empty() : Optional.of(ClusterFile.read(path));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
