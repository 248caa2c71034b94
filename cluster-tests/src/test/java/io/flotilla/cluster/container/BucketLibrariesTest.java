package io.flotilla.cluster.container;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.flotilla.node.bucket.S3Server;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Buckets with only the distribution's jars, and only the Java modules of the smallest image. */
@Tag("long")
class BucketLibrariesTest {

  private static final Path ROOT = Path.of(System.getProperty("flotilla.home", ".."));

  @TempDir Path folder;

  @Test
  void aFolderLoadsNoClassOfTheAwsSdk() throws Exception {
    Path classes = folder.resolve("classes.txt");

    assertThat(run(Map.of("JDK_JAVA_OPTIONS", "-Xlog:class+load:" + classes), "", "" + folder))
        .contains("has [a]", "ello");

    assertThat(classes).content().contains("FolderBucket").doesNotContain("software.amazon");
  }

  @Test
  void aNodeWithoutCredentialsSaysHowToGiveIt() throws Exception {
    assertThat(run(Map.of(), "http://127.0.0.1:1", S3Server.URL))
        .contains("has no credentials; set AWS_ACCESS_KEY_ID");
  }

  /** Use case: a Kubernetes service account with a role. It needs the jar sts. */
  @Test
  void aWebIdentityGivesAccess() throws Exception {
    HttpServer sts =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    sts.start();
    try (S3Server minio = S3Server.minio(folder.resolve("minio"))) {
      S3Server.Keys keys = minio.keysFor("s3:*");
      sts.createContext("/", exchange -> exchangeToken(exchange, keys));
      Path token = Files.writeString(folder.resolve("token"), "token-of-the-pod");
      Map<String, String> pod =
          Map.of(
              "AWS_ROLE_ARN",
              "arn:aws:iam::123456789012:role/backup",
              "AWS_WEB_IDENTITY_TOKEN_FILE",
              token.toString(),
              "AWS_REGION",
              "us-east-1",
              "AWS_ENDPOINT_URL_STS",
              "http://127.0.0.1:" + sts.getAddress().getPort());

      assertThat(run(pod, minio.config().endpoint(), S3Server.URL)).contains("has [a]", "ello");

      Files.writeString(token, "token-of-a-stranger");
      assertThat(run(pod, minio.config().endpoint(), S3Server.URL))
          .contains("web identity gave no credentials: Not authorized")
          .doesNotContain("token-of");
    } finally {
      sts.stop(0);
    }
  }

  private static void exchangeToken(HttpExchange exchange, S3Server.Keys keys) throws IOException {
    boolean known =
        new String(exchange.getRequestBody().readAllBytes(), UTF_8).contains("token-of-the-pod");
    String answer =
        known
            ? """
              <AssumeRoleWithWebIdentityResponse><AssumeRoleWithWebIdentityResult><Credentials>
              <AccessKeyId>%s</AccessKeyId><SecretAccessKey>%s</SecretAccessKey>
              <SessionToken>%s</SessionToken><Expiration>2999-01-01T00:00:00Z</Expiration>
              </Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>
              """
                .formatted(keys.id(), keys.secret(), keys.token())
            : """
              <ErrorResponse><Error><Code>AccessDenied</Code><Message>Not authorized</Message>
              </Error></ErrorResponse>
              """;
    exchange.sendResponseHeaders(known ? 200 : 403, answer.length());
    exchange.getResponseBody().write(answer.getBytes(UTF_8));
    exchange.close();
  }

  /** The output of {@link BucketMain}, at the most detailed log level. */
  private String run(Map<String, String> environment, String endpoint, String url)
      throws Exception {
    Matcher modules =
        Pattern.compile("--add-modules (\\S+)")
            .matcher(Files.readString(ROOT.resolve("docker/build.sh")));
    assertThat(modules.find()).isTrue();
    Path output = folder.resolve("output.txt");
    ProcessBuilder java =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-Duser.home=" + folder,
                "--limit-modules=" + modules.group(1),
                "-cp",
                ROOT + "/node/target/dist/lib/*:" + ROOT + "/cluster-tests/target/test-classes",
                BucketMain.class.getName(),
                endpoint,
                url)
            .redirectErrorStream(true)
            .redirectOutput(output.toFile());
    java.environment().clear();
    java.environment().putAll(Map.of("AWS_EC2_METADATA_DISABLED", "true", "FLOTILLA_LOG", "TRACE"));
    java.environment().putAll(environment);
    Process process = java.start();
    try {
      assertThat(process.waitFor(2, TimeUnit.MINUTES)).isTrue();
      assertThat(process.exitValue()).as(Files.readString(output)).isZero();
      return Files.readString(output);
    } finally {
      process.destroyForcibly();
    }
  }
}
