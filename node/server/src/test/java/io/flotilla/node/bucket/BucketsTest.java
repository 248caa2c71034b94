package io.flotilla.node.bucket;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.node.model.FlotillaException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BucketsTest {

  @ParameterizedTest
  @CsvSource({
    "s3://acme, s3://acme",
    "s3://acme/, s3://acme",
    "s3://acme/eu/Prod_1.0//, s3://acme/eu/Prod_1.0",
    "/mnt//backup/./a/../, /mnt/backup",
    "file:///mnt/my%20backup/, /mnt/my backup",
    "file:/mnt/backup, /mnt/backup"
  })
  void aUrlHasOneCanonicalForm(String url, String canonical) {
    assertThat(Buckets.canonical(url)).isEqualTo(canonical);
    assertThat(Buckets.canonical(canonical)).isEqualTo(canonical);
  }

  @ParameterizedTest
  @CsvSource({
    "'', absolute path",
    "backup, absolute path",
    "https://key:hunter2@minio/acme, backup.s3.endpoint",
    "s3://key:hunter2@acme/prod, AWS_SECRET_ACCESS_KEY",
    "s3://acme?secret=hunter2, no credentials or query",
    "s3://, s3://BUCKET",
    "s3://minio:9000/acme, s3://BUCKET",
    "s3://acme/../other, s3://BUCKET",
    "s3://acme//prod, s3://BUCKET",
    "file://key:hunter2@host/backup, without a host",
    "file:backup, file:///PATH",
    "file:///a%0Ab, control characters",
    "/mnt/.., below /"
  })
  void aBadUrlIsRefusedWithoutQuotingIt(String url, String advice) {
    assertThatThrownBy(() -> Buckets.canonical(url))
        .isInstanceOf(FlotillaException.class)
        .hasMessageContaining(advice)
        .hasMessageNotContaining("hunter2");
  }

  @Test
  void aUrlHasAtMost500Characters() {
    assertThat(Buckets.canonical("s3://acme" + "/a".repeat(245) + "b")).hasSize(500);
    assertThatThrownBy(() -> Buckets.canonical("/a".repeat(251))).hasMessageContaining("500");
  }
}
