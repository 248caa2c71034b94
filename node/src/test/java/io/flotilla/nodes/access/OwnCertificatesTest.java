package io.flotilla.nodes.access;

import static io.flotilla.junit.Timeouts.SOON;
import static io.flotilla.junit.Waits.eventually;
import static io.flotilla.junit.Waits.eventuallyAssert;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.flotilla.ca.NodeTls;
import io.flotilla.certs.Authorities;
import io.flotilla.certs.CertifiedKey;
import io.flotilla.certs.NodeTrust;
import io.flotilla.certs.TlsKeys;
import io.flotilla.cli.settings.Logins;
import io.flotilla.client.FlotillaClient;
import io.flotilla.nodes.fixture.LocalCluster;
import io.flotilla.nodes.fixture.OtherCa;
import io.flotilla.nodes.fixture.OtherCa.Issued;
import io.flotilla.nodes.fixture.SecuredNodes;
import io.flotilla.nodes.fixture.SteadyPublisher;
import io.flotilla.proto.internal.v1.HelloRequest;
import io.flotilla.proto.internal.v1.PeerServiceGrpc;
import io.grpc.Grpc;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.TlsChannelCredentials;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Three nodes have a certificate from a company's CA. Users have certificates from another CA. */
@Tag("long")
class OwnCertificatesTest {
  private static final String NODE = "node.orders.flotilla";

  @TempDir static Path folder;
  private static OtherCa company;
  private static OtherCa people;
  private static Path file;
  @AutoClose private static SecuredNodes nodes;
  private static FlotillaClient admin;

  @BeforeAll
  static void start() throws Exception {
    company = new OtherCa(folder.resolve("company.pem"));
    people = new OtherCa(folder.resolve("people.pem"));
    file =
        company
            .issue("RSA", Duration.ofDays(30), "node", NODE, "localhost")
            .write(folder.resolve("node.pem"));
    nodes =
        SecuredNodes.of(
            3,
            folder,
            id ->
                Map.of(
                    "security.cluster-file",
                    "",
                    "security.certificate",
                    file.toString(),
                    "security.key",
                    file.toString(),
                    "security.ca",
                    company.file.toString(),
                    "security.user-ca",
                    people.file.toString()));
    admin = nodes.own(administrator());
  }

  private static FlotillaClient administrator() {
    NodeTls tls = NodeTls.of(file, file, company.file);
    return FlotillaClient.builder(nodes.servers())
        .trust(tls.trust())
        .certificate(tls.keys())
        .token(() -> NodeTls.KEY_HOLDER + "tester")
        .build();
  }

  /** The command line on a node's machine. */
  private static String onNode(String... words) {
    return nodes.flotilla(
        0,
        Map.of(
            Logins.CLUSTER_FILE,
            "",
            "FLOTILLA_SECURITY_CERTIFICATE",
            file.toString(),
            "FLOTILLA_SECURITY_KEY",
            file.toString(),
            "FLOTILLA_SECURITY_CA",
            company.file.toString()),
        words);
  }

  private static String server() {
    return "localhost:" + nodes.address(1).grpcPort();
  }

  private static Path written(Issued issued) throws IOException {
    return issued.write(Files.createTempFile(folder, "user", ".pem"));
  }

  private static FlotillaClient.Builder user(Issued issued) throws IOException {
    Path own = written(issued);
    return FlotillaClient.builder(server())
        .routeToLeaders(false)
        .trust(company.file)
        .certificate(own, own);
  }

  private static String name(FlotillaClient.Builder builder) {
    try (FlotillaClient client = builder.build()) {
      return client.access().whoAmI().name();
    }
  }

  @Test
  void aUserWithACertificateDoesWhatRulesAllowUntilLockedOut() throws Exception {
    assertThat(name(user(people.issue("x", "spiffe://example/billing"))))
        .isEqualTo("cert:spiffe://example/billing");
    onNode("topic", "create", "invoices");
    try (FlotillaClient anna = user(people.issue("Anna Smith")).build()) {
      assertThatThrownBy(() -> anna.admin().describeTopic("invoices"))
          .hasMessageContaining("flotilla acl allow 'cert:Anna Smith' describe topic:invoices");
      onNode("acl", "allow", "cert:Anna Smith", "subscribe", "invoices", "-s", server());
      assertThat(LocalCluster.read(anna, "invoices")).isEmpty();
      assertThatThrownBy(() -> anna.access().createToken("cert:Anna Smith"))
          .as("it would outlive the certificate")
          .hasMessageContaining("cannot have tokens");
      onNode("user", "lock", "cert:Anna Smith", "-s", server());
      assertThatThrownBy(() -> admin.access().deleteUser("cert:Anna Smith"))
          .hasMessageContaining("would restore its access");
      assertThatThrownBy(() -> anna.access().whoAmI()).hasMessageContaining("is locked out");
    }
  }

  @Test
  void deletingAnExternalUserLiftsNoDenyRule() {
    onNode("acl", "deny", "cert:intern", "subscribe", "payroll", "-s", server());
    assertThatThrownBy(() -> admin.access().deleteUser("cert:intern"))
        .hasMessageContaining("would lift its deny rules");

    onNode("acl", "allow", "cert:guest", "subscribe", "menus", "-s", server());
    admin.access().deleteUser("cert:guest");
  }

  @Test
  void theCommandLineLogsInByACertificate(@TempDir Path home) throws Exception {
    Map<String, String> bruno = Map.of("XDG_CONFIG_HOME", home.toString());
    String ca = NodeTrust.fingerprint(NodeTrust.of(company.file).authorities().get(0));
    assertThat(
            nodes.flotilla(
                0,
                bruno,
                "login",
                server(),
                "--ca",
                ca,
                "--certificate",
                written(people.issue("bruno")).toString()))
        .contains("as cert:bruno");
    assertThat(nodes.flotilla(0, bruno, "topic", "list", "-s", server())).contains("no topics");
  }

  @Test
  void theCommandLineOnANodePrintsTheCompanysCa() throws Exception {
    assertThat(onNode("certs", "ca")).isEqualToIgnoringNewLines(Files.readString(company.file));
    assertThat(onNode("certs", "ca", "--file", nodes.file.toString()))
        .isEqualTo(nodes.cluster.caPem());
  }

  @Test
  void aNodeNeedsTheRightNameFromTheRightCa() throws Exception {
    int client = nodes.address(1).grpcPort();
    int raft = nodes.address(1).raftPort();
    assertThat(hello(client, company.issue("node", NODE))).isEqualTo(Status.Code.OK);
    assertThat(hello(raft, company.issue("node", NODE)))
        .as("let in")
        .isEqualTo(Status.Code.UNIMPLEMENTED);

    Issued pretender = people.issue("mallory", NODE);
    assertThat(hello(client, pretender)).isEqualTo(Status.Code.PERMISSION_DENIED);
    assertThat(hello(raft, pretender)).isEqualTo(Status.Code.UNAVAILABLE);
    assertThatThrownBy(() -> name(user(pretender).token(() -> NodeTls.KEY_HOLDER + "root")))
        .hasMessageContaining("not a Flotilla token");
    for (Issued wrong :
        List.of(
            company.issue("node", "node.staging.flotilla"),
            company.issue("node", NodeTrust.NODE),
            company.issue(NODE, "localhost"),
            company.issue("EC", Duration.ofHours(-1), "node", NODE),
            people.issue("EC", Duration.ofHours(-1), "anna"),
            new OtherCa(folder.resolve("other.pem")).issue("node", NODE))) {
      assertThat(hello(client, wrong)).isEqualTo(Status.Code.UNAVAILABLE);
      assertThat(hello(raft, wrong)).isEqualTo(Status.Code.UNAVAILABLE);
    }
  }

  /** Connects with a standard stub, which verifies the host name. */
  private static Status.Code hello(int port, Issued shown) throws IOException {
    File own = written(shown).toFile();
    ManagedChannel channel =
        Grpc.newChannelBuilder(
                "localhost:" + port,
                TlsChannelCredentials.newBuilder()
                    .trustManager(company.file.toFile())
                    .keyManager(own, own)
                    .build())
            .build();
    try {
      var unused =
          PeerServiceGrpc.newBlockingStub(channel)
              .withDeadlineAfter(SOON)
              .hello(HelloRequest.getDefaultInstance());
      return Status.Code.OK;
    } catch (StatusRuntimeException e) {
      return e.getStatus().getCode();
    } finally {
      channel.shutdownNow();
    }
  }

  @Test
  void clientsCheckTheHostWhereTheCaServesSeveralClusters() {
    assertThatThrownBy(() ->
            name(
                FlotillaClient.builder(nodes.server(1))
                    .trust(company.file)
                    .connectTimeout(Duration.ZERO)))
        .hasMessageContaining("No subject alternative names matching IP address 127.0.0.1");
  }

  @Test
  void twentyNewCertificatesAndKeysFailNoCall() throws Exception {
    onNode("topic", "create", "orders", "--partitions", "3");
    Issued peer = company.issue("node", NODE);
    try (SteadyPublisher load = new SteadyPublisher(administrator(), "orders")) {
      for (int i = 0; i < 20; i++) {
        company
            .issue(i % 5 == 0 ? "RSA" : "EC", Duration.ofDays(40L + i), "node", NODE, "localhost")
            .write(file);
        X509Certificate renewed = TlsKeys.of(file, file).chain().get(0);
        await() // Each look costs two handshakes, and a node reads its files once a second.
            .pollDelay(Duration.ZERO)
            .pollInterval(Duration.ofMillis(400))
            .until(() -> {
              assertThat(hello(nodes.address(2).grpcPort(), peer)).isEqualTo(Status.Code.OK);
              return renewed.equals(shownAt(nodes.address(1).grpcPort()));
            });
        assertThat(shownAt(nodes.address(1).raftPort())).isEqualTo(renewed);
        load.awaitProgress();
      }
    }
  }

  @Test
  void aHandshakeGetsACertificateThoughTheKeysTypeChangesMeanwhile() throws Exception {
    Issued rsa = company.issue("RSA", Duration.ofDays(1), "node", NODE);
    Issued ec = company.issue("node", NODE);
    var current = new AtomicReference<>(CertifiedKey.parse(rsa.certificate(), rsa.key()));
    TlsKeys keys = new TlsKeys(current::get);
    SSLEngine begun = SSLContext.getDefault().createSSLEngine();
    SSLEngine next = SSLContext.getDefault().createSSLEngine();

    assertThat(keys.chooseEngineServerAlias("EC", null, begun)).isNull();
    current.set(CertifiedKey.parse(ec.certificate(), ec.key()));

    assertThat(keys.chooseEngineServerAlias("RSA", null, begun)).isNotNull();
    assertThat(keys.chooseEngineServerAlias("EC", null, next)).isNotNull();
  }

  private static Object shownAt(int port) throws Exception {
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(
        new KeyManager[] {TlsKeys.of(file, file)},
        new TrustManager[] {Authorities.in(company.file).get().check()},
        null);
    try (SSLSocket socket =
        (SSLSocket) context.getSocketFactory().createSocket("localhost", port)) {
      var parameters = socket.getSSLParameters();
      parameters.setApplicationProtocols(new String[] {"h2"});
      socket.setSSLParameters(parameters);
      return socket.getSession().getPeerCertificates()[0];
    }
  }

  @Test
  void filesThatCannotBeUsedAreReportedAndTheOldCertificateStays() throws Exception {
    Issued good = company.issue("node", NODE, "localhost");
    Map<String, Issued> bad =
        Map.of(
            "there is no CERTIFICATE", new Issued(good.certificate().substring(0, 200), ""),
            "does not belong", new Issued(good.certificate(), company.issue("other").key()),
            "PKCS#8", new Issued(good.certificate(), good.key().replace("PRIVATE", "EC PRIVATE")),
            "and not now", company.issue("EC", Duration.ofHours(-1), "node", NODE),
            "lacks the name", company.issue("node", "localhost"),
            "unable to find valid certification path", people.issue("node", NODE),
            "replace security.certificate",
                company.issue("EC", Duration.ofHours(1), "node", NODE, "localhost"));
    try {
      for (Map.Entry<String, Issued> each : bad.entrySet()) {
        each.getValue().write(file);
        eventuallyAssert(
            () -> assertThat(warnings()).anyMatch(warning -> warning.contains(each.getKey())));
        assertThat(hello(nodes.address(1).grpcPort(), good)).isEqualTo(Status.Code.OK);
      }
    } finally {
      good.write(file);
    }
    eventually(() -> warnings().isEmpty());
  }

  /** The warnings as doctor and the console get them. */
  private static List<String> warnings() {
    return admin.admin().describeCluster(true).securityWarnings();
  }
}
