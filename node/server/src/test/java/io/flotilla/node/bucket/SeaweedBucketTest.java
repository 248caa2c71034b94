package io.flotilla.node.bucket;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The contract against a second S3 server, so that nothing relies on MinIO's habits. */
@Tag("long")
class SeaweedBucketTest extends BucketContract {
  @AutoClose private static S3Server server;
  @AutoClose private static Buckets buckets;
  private final String prefix = "acme/" + UUID.randomUUID();

  @BeforeAll
  static void start(@TempDir Path folder) throws IOException {
    server = S3Server.seaweed(folder);
    buckets = new Buckets(server.config());
  }

  @Override
  Bucket bucket() {
    return buckets.open(S3Server.URL + "/" + prefix);
  }

  @Override
  int manyObjects() {
    return 1003;
  }

  @Override
  boolean keepsEmptyFolders() {
    return true;
  }

  /** It sorts each folder by itself. That is the same order for the names of a backup. */
  @Test
  @Override
  void aListingIsInTheOrderOfWholeNames() {
    List<String> all =
        List.of(
            "f/01-a/i-0",
            "f/01-a/m-0",
            "f/01-a/s-1-0",
            "f/01-a/s-10-0",
            "f/01-b/m-0",
            "f/02-a/i-0",
            "f/02-a/s-1-0");
    all.forEach(name -> bucket().put(name, TEXT));
    bucket().put("f0/x", TEXT);

    for (int i = 0; i < all.size(); i++) {
      String name = all.get(i);
      assertThat(names("f/", name)).isEqualTo(all.subList(i + 1, all.size()));
      assertThat(names("f/", name.substring(0, name.length() - 1)))
          .isEqualTo(all.subList(i, all.size()));
    }
    assertThat(names("f/", "f/01-aa/m-")).isEqualTo(all.subList(4, all.size()));
  }
}
