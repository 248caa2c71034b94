package io.flotilla.node.bucket;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.flotilla.node.config.BackupConfig;
import io.flotilla.node.config.FreePorts;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Assumptions;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.sts.StsClient;
import software.amazon.awssdk.services.sts.model.Credentials;

/**
 * A MinIO server in a process of its own, with an empty bucket at {@link #URL}. Until it is closed,
 * nodes in this process have its keys. It takes about five seconds to start.
 */
public final class Minio implements AutoCloseable {

  /** S3 credentials. The token is empty unless they are temporary. */
  public record Keys(String id, String secret, String token) {

    /** Gives the keys to all nodes in this process, from their next request. */
    public void use() {
      System.setProperty("aws.accessKeyId", id);
      System.setProperty("aws.secretAccessKey", secret);
      System.setProperty("aws.sessionToken", token);
    }

    public static void forget() {
      System.clearProperty("aws.accessKeyId");
      System.clearProperty("aws.secretAccessKey");
      System.clearProperty("aws.sessionToken");
    }
  }

  public static final String URL = "s3://backups";
  public static final Keys OWNER = new Keys("owner", "secret-of-the-owner", "");

  private final Process process;
  private final URI endpoint;

  private Minio(Process process, URI endpoint) {
    this.process = process;
    this.endpoint = endpoint;
  }

  /** Without the program {@code minio}, skips the test with a message. In CI, it fails. */
  public static Minio start(Path folder) throws IOException {
    String address = "127.0.0.1:" + FreePorts.take();
    Path log = Files.createDirectories(folder).resolve("minio.log");
    ProcessBuilder builder =
        new ProcessBuilder("minio", "server", "data", "--address", address, "--certs-dir", "certs")
            .directory(folder.toFile())
            .redirectErrorStream(true)
            .redirectOutput(log.toFile());
    builder.environment().put("MINIO_ROOT_USER", OWNER.id());
    builder.environment().put("MINIO_ROOT_PASSWORD", OWNER.secret());
    builder.environment().put("MINIO_BROWSER", "off");
    builder.environment().put("MINIO_UPDATE", "off");
    builder.environment().put("MINIO_CI_CD", "on"); // It then reserves less memory.
    Minio minio = new Minio(launch(builder), URI.create("http://" + address));
    try {
      await()
          .atMost(Duration.ofMinutes(1))
          .ignoreExceptions()
          .until(() -> !minio.process.isAlive() || minio.isReady());
      assertThat(minio.process.isAlive()).as(Files.readString(log)).isTrue();
      minio.createBucket();
    } catch (IOException | RuntimeException | AssertionError e) {
      minio.close();
      throw e;
    }
    OWNER.use();
    return minio;
  }

  private static Process launch(ProcessBuilder builder) {
    try {
      return builder.start();
    } catch (IOException e) {
      System.out.println("SKIPPED: a test needs minio (conda-forge: minio-server), but: " + e);
      assertThat(System.getenv("CI")).as("CI must have minio").isNotEqualTo("true");
      return Assumptions.abort("minio is missing");
    }
  }

  private boolean isReady() throws IOException {
    var page =
        (HttpURLConnection) endpoint.resolve("/minio/health/cluster").toURL().openConnection();
    try {
      page.setReadTimeout(5000);
      return page.getResponseCode() == 200;
    } finally {
      page.disconnect();
    }
  }

  private void createBucket() {
    try (S3Client s3 =
        S3Client.builder()
            .endpointOverride(endpoint)
            .forcePathStyle(true)
            .region(Region.US_EAST_1)
            .credentialsProvider(owner())
            .build()) {
      s3.createBucket(request -> request.bucket(URI.create(URL).getHost()));
    }
  }

  /** Temporary keys that allow only these actions, such as {@code s3:GetObject}. */
  public Keys keysFor(String... actions) {
    String policy =
        """
        {"Version": "2012-10-17",
         "Statement": [{"Effect": "Allow", "Action": ["%s"], "Resource": ["arn:aws:s3:::*"]}]}
        """
            .formatted(String.join("\", \"", actions));
    try (StsClient sts =
        StsClient.builder()
            .endpointOverride(endpoint)
            .region(Region.US_EAST_1)
            .credentialsProvider(owner())
            .build()) {
      Credentials keys = sts.assumeRole(request -> request.policy(policy)).credentials();
      return new Keys(keys.accessKeyId(), keys.secretAccessKey(), keys.sessionToken());
    }
  }

  public Keys readOnlyKeys() {
    return keysFor("s3:GetObject", "s3:ListBucket");
  }

  private static StaticCredentialsProvider owner() {
    return StaticCredentialsProvider.create(AwsBasicCredentials.create(OWNER.id(), OWNER.secret()));
  }

  /** The settings of a node in this process. */
  public BackupConfig config() {
    return new BackupConfig("", false, endpoint.toString(), "", BackupConfig.defaults().timeout());
  }

  /** The environment of a node in another process. */
  public Map<String, String> environment() {
    return Map.of(
        "FLOTILLA_BACKUP_S3_ENDPOINT", endpoint.toString(),
        "AWS_ACCESS_KEY_ID", OWNER.id(),
        "AWS_SECRET_ACCESS_KEY", OWNER.secret());
  }

  @Override
  public void close() {
    Keys.forget();
    process.destroyForcibly().onExit().join();
  }
}
