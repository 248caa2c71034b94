package io.flotilla.testing;

import io.flotilla.ca.ClusterFile;
import io.flotilla.node.config.SecurityConfig;
import io.grpc.CallCredentials;
import io.grpc.ChannelCredentials;
import io.grpc.CompositeChannelCredentials;
import io.grpc.Metadata;
import io.grpc.TlsChannelCredentials;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.concurrent.Executor;

/** The CA of a secured cluster in tests, and its administrator. Immutable. */
record TestSecurity(ClusterFile cluster, Path folder) {

  private static final Metadata.Key<String> AUTHORIZATION =
      Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER);

  static TestSecurity createIn(Path folder) throws IOException {
    TestSecurity security = new TestSecurity(ClusterFile.create(Instant.now()), folder);
    security.cluster.write(folder.resolve(ClusterFile.NAME));
    Files.writeString(security.caFile(), security.cluster.caPem());
    return security;
  }

  Path caFile() {
    return folder.resolve("ca.pem");
  }

  SecurityConfig config() {
    return config(SecurityConfig.Mode.ENFORCE, folder.resolve(ClusterFile.NAME).toString());
  }

  /** Creates a new token on each call, because tests may run longer than a token is valid. */
  String adminToken() {
    return cluster.adminToken("flotilla-testing", Instant.now());
  }

  ChannelCredentials adminCredentials() {
    return CompositeChannelCredentials.create(
        TlsChannelCredentials.newBuilder().trustManager(cluster.trust()).build(),
        new CallCredentials() {
          @Override
          public void applyRequestMetadata(
              RequestInfo call, Executor executor, MetadataApplier applier) {
            Metadata headers = new Metadata();
            headers.put(AUTHORIZATION, "Bearer " + adminToken());
            applier.apply(headers);
          }
        });
  }

  private static SecurityConfig config(SecurityConfig.Mode mode, String clusterFile) {
    SecurityConfig d = SecurityConfig.defaults();
    return new SecurityConfig(
        mode,
        clusterFile,
        d.names(),
        d.certificate(),
        d.key(),
        d.ca(),
        d.userCa(),
        d.userSubjects(),
        d.metricsTokenFile(),
        d.kubernetesAccounts(),
        d.kubernetesUrl(),
        d.rulesAgeMax(),
        d.oidc());
  }
}
