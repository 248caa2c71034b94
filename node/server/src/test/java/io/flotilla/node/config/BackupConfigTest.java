package io.flotilla.node.config;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BackupConfigTest {

  @Test
  void badSettingsAreNamedWithoutTheirSecrets(@TempDir Path folder) {
    Map<String, String> environment =
        Map.of(
            "FLOTILLA_NODE_ID", "1",
            "FLOTILLA_NODE_DIR", folder.toString(),
            "FLOTILLA_CLUSTER_NODES", "1@localhost:9095:9097",
            "FLOTILLA_BACKUP_URL", "s3://key:hunter2@acme",
            "FLOTILLA_BACKUP_S3_ENDPOINT", "https://key:hunter2@minio",
            "FLOTILLA_BACKUP_S3_REGION", "eu west",
            "FLOTILLA_BACKUP_S3_TIMEOUT", "0s");

    assertThatThrownBy(() -> ConfigLoader.read(null, environment))
        .isInstanceOf(ConfigException.class)
        .hasMessageContainingAll(
            "backup.url must have no credentials",
            "backup.s3.endpoint must",
            "backup.s3.region must",
            "backup.s3.timeout must")
        .hasMessageNotContaining("hunter2");
  }
}
