package io.flotilla.cluster.harness;

import io.flotilla.node.bucket.FaultyBucket;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/**
 * The node's side of a {@link TestBucket}: a Java agent that records the requests to the bucket,
 * and disturbs them as a file says. Thread-safe.
 */
public final class BucketAgent {
  static final String OBJECTS = "objects";

  /** A symbolic link to the name of the fault. */
  static final String FAULT = "fault";

  /** One byte for each request of any node: the first letter of its kind. */
  static final String REQUESTS = "requests";

  private static final Duration SLOW_GET = Duration.ofMillis(30);
  private static final long LOOK_NANOS = 20_000_000;
  private static final long LINE_NANOS_PER_BYTE = 400;
  private static final int PIECE_BYTES = 128 << 10;

  /** What is wrong with the bucket. */
  public enum Fault {
    NONE,
    /** Every request fails. */
    DOWN,
    /** Uploads fail. */
    FULL,
    /** No request ends. */
    HANGS,
    /** Half of the uploads and deletions take effect, and then fail. */
    LOSES_ANSWERS,
    /** An empty folder is in its place. */
    NOT_MOUNTED,
    /** A download takes 30 ms longer, as from S3. */
    SLOW,
    /** All uploads of a node share 2.5 MB/s. */
    THIN_LINE
  }

  private final Path folder;
  private final AtomicLong lineFreeNanos = new AtomicLong(System.nanoTime());

  private BucketAgent(Path folder) {
    this.folder = folder;
  }

  /** Called by the JVM. */
  public static void premain(String folder) {
    BucketAgent agent = new BucketAgent(Path.of(folder));
    FaultyBucket bucket = FaultyBucket.at(agent.folder.resolve(OBJECTS));
    bucket.delay(
        (kind, name) ->
            kind == FaultyBucket.Kind.GET && !isMarker(name) && agent.fault() == Fault.SLOW,
        SLOW_GET);
    bucket.fail(agent::fails);
    bucket.beforeUpload(agent::awaitLine);
    bucket.loseAnswers(
        (kind, name) ->
            FaultyBucket.WRITES.test(kind, name)
                && agent.fault() == Fault.LOSES_ANSWERS
                && ThreadLocalRandom.current().nextBoolean());
  }

  /** Only a folder's marker is read around each request. With S3 these requests do not exist. */
  private static boolean isMarker(String name) {
    return name.endsWith("/cluster");
  }

  private boolean fails(FaultyBucket.Kind kind, String name) {
    // Unlike a channel, this stream also works in a thread that is interrupted.
    try (OutputStream out = new FileOutputStream(folder.resolve(REQUESTS).toFile(), true)) {
      out.write(isMarker(name) ? '-' : kind.name().charAt(0));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    while (fault() == Fault.HANGS && !Thread.currentThread().isInterrupted()) {
      LockSupport.parkNanos(LOOK_NANOS);
    }
    Fault now = fault();
    return now == Fault.DOWN
        || now == Fault.HANGS
        || (now == Fault.FULL && kind == FaultyBucket.Kind.PUT);
  }

  /** Takes the line in pieces, so that a small upload does not wait for a large one to end. */
  private void awaitLine(int bytes) {
    for (int left = bytes; left > 0 && fault() == Fault.THIN_LINE; left -= PIECE_BYTES) {
      long nanos = Math.min(left, PIECE_BYTES) * LINE_NANOS_PER_BYTE;
      long sent = lineFreeNanos.updateAndGet(free -> Math.max(free, System.nanoTime()) + nanos);
      LockSupport.parkNanos(sent - System.nanoTime());
    }
  }

  private Fault fault() {
    try {
      return Fault.valueOf(Files.readSymbolicLink(folder.resolve(FAULT)).toString());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
