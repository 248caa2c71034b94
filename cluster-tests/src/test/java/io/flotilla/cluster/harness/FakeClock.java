package io.flotilla.cluster.harness;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Assumptions;

/**
 * Fakes the wall clock of one node's process with libfaketime. The monotonic clock stays correct.
 * The process sees a jump within a second. Not thread-safe.
 */
public final class FakeClock {
  private static final Path LIBRARIES = Path.of("/usr/lib");
  private static final String LIBRARY = "faketime/libfaketimeMT.so.1";

  private final Path file;

  private FakeClock(Path file) {
    this.file = file;
  }

  /** Creates a correct clock. Its offset is kept in a file in this folder. */
  static FakeClock in(Path folder) {
    FakeClock clock = new FakeClock(folder.resolve("clock"));
    clock.isOffBy(Duration.ZERO);
    return clock;
  }

  /** Skips the test with a message if there is no libfaketime. */
  public static void assumeAvailable() {
    boolean there = library().isPresent();
    if (!there) {
      System.out.println("SKIPPED: a test needs libfaketime (Debian: faketime), which is not here");
    }
    Assumptions.assumeTrue(there, "no libfaketime");
  }

  private static Optional<Path> library() {
    try (Stream<Path> architectures = Files.list(LIBRARIES)) {
      return Stream.concat(Stream.of(LIBRARIES), architectures)
          .map(folder -> folder.resolve(LIBRARY))
          .filter(Files::isRegularFile)
          .findFirst();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Sets the clock's offset from real time, replacing any earlier offset. */
  void isOffBy(Duration error) {
    try {
      Path next = file.resolveSibling("clock.next");
      Files.writeString(next, "%+d\n".formatted(error.toSeconds()));
      Files.move(next, file, StandardCopyOption.ATOMIC_MOVE);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** The environment variables that the process needs. */
  Map<String, String> environment() {
    return Map.of(
        "LD_PRELOAD",
        library().orElseThrow().toString(),
        "FAKETIME_TIMESTAMP_FILE",
        file.toString(),
        "FAKETIME_CACHE_DURATION",
        "1",
        "FAKETIME_DONT_FAKE_MONOTONIC",
        "1",
        // Otherwise Java's timed waits, which are monotonic, return at once and threads spin.
        "FAKETIME_FORCE_MONOTONIC_FIX",
        "0");
  }
}
