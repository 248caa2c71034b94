package io.flotilla.node.bucket;

import io.flotilla.node.model.FlotillaException;
import io.flotilla.proto.types.v1.ErrorReason;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.Arrays;
import java.util.regex.Pattern;

/** What all kinds of bucket share: valid names, the largest object, and the form of a fault. */
final class BucketRules {

  /** An object is read into memory, so a foreign one must not be able to fill it. */
  static final int OBJECT_BYTES_MAX = 128 << 20;

  /** With the longest URL, a key stays below the 1,024 bytes that S3 allows. */
  private static final int NAME_LENGTH_MAX = 500;

  /** ASCII, so that strings sort as their bytes do. A dot at the start is for temporary files. */
  private static final Pattern PART = Pattern.compile("[\\w-][\\w.-]*");

  private BucketRules() {}

  /** Whether an object can have this name. Listings leave out all others. */
  static boolean isName(String name) {
    return name.length() <= NAME_LENGTH_MAX
        && Arrays.stream(name.split("/", -1)).allMatch(PART.asMatchPredicate());
  }

  /** Names also come from objects, which anyone with access to the bucket may have written. */
  static String checkedName(String name) throws IOException {
    if (!isName(name)) {
      throw new IOException("this is not a valid name for an object");
    }
    return name;
  }

  static String checkedFolder(String folder) throws IOException {
    if (!folder.isEmpty()
        && !(folder.endsWith("/") && isName(folder.substring(0, folder.length() - 1)))) {
      throw new IOException("this is not a valid name for a folder");
    }
    return folder;
  }

  static int checkedSize(long bytes) throws IOException {
    if (bytes > OBJECT_BYTES_MAX) {
      throw new IOException("it has " + bytes + " bytes; the limit is " + OBJECT_BYTES_MAX);
    }
    return (int) bytes;
  }

  static void checkRange(long from, int length) throws IOException {
    if (from < 0 || length < 0 || from + length < 0) {
      throw new IOException(length + " bytes from " + from + " are not a valid range");
    }
  }

  static void checkInterrupt() throws InterruptedIOException {
    if (Thread.currentThread().isInterrupted()) {
      throw new InterruptedIOException("the call was interrupted");
    }
  }

  /** A fault such as "cannot read s3://acme/prod/a/b: CAUSE". */
  static FlotillaException unavailable(String verb, String url, String name, String cause) {
    String shown = name.substring(0, Math.min(name.length(), NAME_LENGTH_MAX));
    return new FlotillaException(
        ErrorReason.ERROR_REASON_BUCKET_UNAVAILABLE,
        "cannot %s %s/%s: %s".formatted(verb, url, shown, cause).replaceAll("\\p{Cc}", " "));
  }
}
