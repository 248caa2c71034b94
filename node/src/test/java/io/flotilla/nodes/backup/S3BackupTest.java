package io.flotilla.nodes.backup;

import static io.flotilla.nodes.backup.BackedCluster.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.flotilla.node.backup.format.BackupFolder;
import io.flotilla.node.bucket.Bucket;
import io.flotilla.node.bucket.Buckets;
import io.flotilla.node.bucket.S3Server;
import java.net.URL;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The whole backup on real S3 servers. */
@Tag("long")
@Timeout(180)
class S3BackupTest {
  private static final String URL = S3Server.URL + "/prod";

  @TempDir Path dir;

  private BackedCluster withOrders(S3Server server) throws Exception {
    Map<String, String> settings = new HashMap<>(server.environment());
    settings.put("FLOTILLA_BACKUP_KEEP_DELAY", "1s");
    BackedCluster cluster = new BackedCluster(dir.resolve("node"), settings);
    cluster.create("orders");
    cluster.publish("orders", "a");
    cluster.start(URL, Duration.ofDays(30));
    cluster.now();
    cluster.publish("orders", "b");
    cluster.now();
    return cluster;
  }

  private static List<String> names(Bucket bucket, BackedCluster cluster) {
    List<String> names = new ArrayList<>();
    bucket.list(cluster.status().getClusterId() + "/", "", one -> names.add(one.name()));
    return names;
  }

  @Test
  void anEmptiedPrefixOnSeaweedIsFilledAgainBeforeADeletion() throws Exception {
    try (S3Server server = S3Server.seaweed(dir.resolve("s3"));
        Buckets buckets = new Buckets(server.config());
        BackedCluster cluster = withOrders(server)) {
      assertThat(cluster.status().getLoss()).isEmpty();
      buckets.open(URL).delete(names(buckets.open(URL), cluster));

      cluster.delete("orders");

      cluster.run(0, "topic restore orders");
      assertThat(cluster.values("orders")).containsExactly("0=a", "1=b");
      assertAListingCrossesFolders(new BackupFolder(buckets.open(URL), "other"));
    }
  }

  /** SeaweedFS has real folders, so it matters where a listing begins. */
  private static void assertAListingCrossesFolders(BackupFolder folder) {
    List.of("g/1/a", "g/2/a", "g/3/a").forEach(name -> folder.put(name, ByteString.EMPTY));
    for (Set<String> wanted : List.of(Set.of("g/1/", "g/3/"), Set.of("g/0/", "g/1/", "g/3/"))) {
      List<String> found = new ArrayList<>();
      folder.listSubfolders("g/", wanted, one -> found.add(one.name()));
      assertThat(found).containsExactly("g/1/a", "g/3/a");
    }
  }

  /** As docs/operating/backup.md describes it. */
  @Test
  void aVersionedBucketGivesBackWhatAShortWindowHasDeleted() throws Exception {
    try (S3Server server = S3Server.minio(dir.resolve("s3"));
        Buckets buckets = new Buckets(server.config());
        BackedCluster cluster = withOrders(server)) {
      server.keepVersions();
      cluster.delete("orders");
      Instant before = Instant.now();
      cluster.run(0, "backup start --keep 1s --yes");
      eventually(
          () -> names(buckets.open(URL), cluster),
          names -> names.stream().noneMatch(name -> name.contains("/s-")));
      cluster.run(1, "topic restore orders");

      var rclone =
          new ProcessBuilder(
                  "rclone",
                  "copy",
                  "s3,version_at='" + before + "':backups/prod",
                  "s3:backups/rescue")
              .redirectErrorStream(true);
      rclone.environment().putAll(server.environment());
      rclone.environment().remove("AWS_CA_BUNDLE");
      rclone
          .environment()
          .putAll(
              Map.of(
                  "RCLONE_CONFIG_S3_TYPE",
                  "s3",
                  "RCLONE_CONFIG_S3_PROVIDER",
                  "Minio",
                  "RCLONE_CONFIG_S3_ENV_AUTH",
                  "true",
                  "RCLONE_CONFIG_S3_ENDPOINT",
                  server.config().endpoint()));
      Process copy = S3Server.launch(rclone);
      String output = new String(copy.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
      assertThat(copy.waitFor()).as(output).isZero();

      cluster.run(0, "topic restore orders --from " + S3Server.URL + "/rescue");
      assertThat(cluster.values("orders")).containsExactly("0=a", "1=b");
    }
  }
}
