package io.flotilla.node.bucket;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.flotilla.node.config.BackupConfig;
import io.flotilla.node.config.ConfigLoader;
import io.flotilla.node.config.FreePorts;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Assumptions;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.sts.StsClient;
import software.amazon.awssdk.services.sts.model.Credentials;

/**
 * A MinIO or SeaweedFS server in a process of its own, with an empty bucket at {@link #URL}. Until
 * it is closed, nodes in this process have its keys. It takes about five seconds to start.
 */
public final class S3Server implements AutoCloseable {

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

  private static final String NAME = "backups";
  public static final String URL = "s3://" + NAME;
  public static final Keys OWNER = new Keys("owner", "secret-of-the-owner", "");

  private final Process process;
  private final URI endpoint;

  private S3Server(Process process, URI endpoint) {
    this.process = process;
    this.endpoint = endpoint;
  }

  /** Without the program {@code minio}, skips the test with a message. In CI, it fails. */
  public static S3Server minio(Path folder) throws IOException {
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
    return ready(builder, address, log);
  }

  /** Likewise with the program {@code weed}. It has no temporary keys. */
  public static S3Server seaweed(Path folder) throws IOException {
    int port = FreePorts.take();
    Path log = Files.createDirectories(folder).resolve("weed.log");
    List<String> command =
        new ArrayList<>(
            List.of(
                "weed",
                "server",
                "-dir=.",
                "-ip=127.0.0.1",
                "-s3",
                "-s3.port=" + port,
                "-s3.port.iceberg=0",
                "-master.volumeSizeLimitMB=64",
                "-volume.max=100",
                "-master.raftHashicorp"));
    for (String name :
        List.of(
            "master.port",
            "master.port.grpc",
            "volume.port",
            "volume.port.grpc",
            "filer.port",
            "filer.port.grpc",
            "s3.port.grpc")) {
      command.add("-" + name + "=" + FreePorts.take());
    }
    ProcessBuilder builder =
        new ProcessBuilder(command)
            .directory(folder.toFile())
            .redirectErrorStream(true)
            .redirectOutput(log.toFile());
    builder.environment().put("AWS_ACCESS_KEY_ID", OWNER.id());
    builder.environment().put("AWS_SECRET_ACCESS_KEY", OWNER.secret());
    return ready(builder, "127.0.0.1:" + port, log);
  }

  private static S3Server ready(ProcessBuilder builder, String address, Path log)
      throws IOException {
    S3Server server = new S3Server(launch(builder), URI.create("http://" + address));
    try {
      await()
          .atMost(Duration.ofMinutes(1))
          .ignoreExceptions()
          .until(() -> !server.process.isAlive() || server.isReady());
      assertThat(server.process.isAlive()).as(Files.readString(log)).isTrue();

    } catch (IOException | RuntimeException | AssertionError e) {
      server.close();
      throw e;
    }
    OWNER.use();
    return server;
  }

  /** Starts a program. Without it, skips the test with a message. In CI, it fails. */
  public static Process launch(ProcessBuilder builder) {
    try {
      return builder.start();
    } catch (IOException e) {
      String program = builder.command().get(0);
      System.out.println("SKIPPED: a test needs " + program + " (see .ci/run), but: " + e);
      assertThat(System.getenv("CI")).as("CI must have " + program).isNotEqualTo("true");
      return Assumptions.abort(program + " is missing");
    }
  }

  /** Creates the bucket, and tries it. */
  private boolean isReady() {
    try (S3Client s3 = client()) {
      if (s3.listBuckets().buckets().isEmpty()) {
        s3.createBucket(request -> request.bucket(NAME));
      }
      s3.putObject(request -> request.bucket(NAME).key("ready"), RequestBody.fromString("yes"));
      s3.deleteObject(request -> request.bucket(NAME).key("ready"));
      return true;
    }
  }

  /** From now on the bucket keeps the old versions of deleted objects. */
  public void keepVersions() {
    try (S3Client s3 = client()) {
      s3.putBucketVersioning(
          request ->
              request.bucket(NAME).versioningConfiguration(versions -> versions.status("Enabled")));
    }
  }

  private S3Client client() {
    return S3Client.builder()
        .endpointOverride(endpoint)
        .forcePathStyle(true)
        .region(Region.US_EAST_1)
        .credentialsProvider(owner())
        .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
        .build();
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
    return ConfigLoader.readBackup(environment());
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
