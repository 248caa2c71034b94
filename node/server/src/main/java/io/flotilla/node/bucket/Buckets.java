package io.flotilla.node.bucket;

import io.flotilla.node.config.BackupConfig;
import io.flotilla.node.model.FlotillaException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** Opens the buckets of a node. Thread-safe. */
public final class Buckets implements AutoCloseable {

  private static final Map<String, Bucket> SUBSTITUTES = new ConcurrentHashMap<>();

  private final BackupConfig config;
  private final FolderCalls folders = new FolderCalls(FolderCalls.TIMEOUT);

  /** Created for the first S3 URL, so that other nodes load no class of the AWS SDK. */
  private @Nullable S3Connection s3;

  private boolean closed;

  public Buckets(BackupConfig config) {
    this.config = config;
  }

  /**
   * The canonical form of a URL: {@code s3://BUCKET[/PREFIX]} or an absolute path. Fails with
   * INVALID_ARGUMENT if it is neither, nor a {@code file:} URL.
   */
  public static String canonical(String url) {
    try {
      return BackupConfig.canonicalUrl(url);
    } catch (IllegalArgumentException e) {
      throw FlotillaException.invalid("the backup's URL " + e.getMessage());
    }
  }

  /**
   * For tests that inject faults: all nodes in this process get this bucket when they open the URL.
   *
   * @param bucket null ends the substitution
   */
  public static void substitute(String url, @Nullable Bucket bucket) {
    SUBSTITUTES.compute(canonical(url), (key, before) -> bucket);
  }

  /** The bucket at a URL. Does no I/O. */
  public Bucket open(String url) {
    String canonical = canonical(url);
    Bucket substitute = SUBSTITUTES.get(canonical);
    if (substitute != null) {
      return substitute;
    }
    return canonical.startsWith(BackupConfig.S3)
        ? new S3Bucket(s3(), canonical)
        : new FolderBucket(Path.of(canonical), folders);
  }

  /** Whether a bucket is a folder on the same file system as a file. Blocks like a request. */
  public boolean isOnDiskOf(Bucket bucket, Path file) {
    if (!bucket.isFolder()) {
      return false;
    }
    Path root = Path.of(bucket.url());
    try {
      return folders.call(root, () -> Files.getFileStore(root).equals(Files.getFileStore(file)));
    } catch (IOException e) {
      return false; // The next request to the folder reports that.
    }
  }

  private synchronized S3Connection s3() {
    if (s3 == null) {
      s3 = new S3Connection(config);
      if (closed) {
        s3.close();
      }
    }
    return s3;
  }

  /** Later requests fail. Does not wait for those that have begun. */
  @Override
  public synchronized void close() {
    closed = true;
    folders.close();
    if (s3 != null) {
      s3.close();
    }
  }
}
