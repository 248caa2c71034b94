package io.flotilla.batch;

import com.github.luben.zstd.util.Native;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** Loads the native code of zstd, once and before its first use. Thread-safe. */
final class ZstdCode {

  private static volatile boolean loaded;
  private static volatile boolean failed;

  private ZstdCode() {}

  /** Loads the native code if necessary. Throws on every call if it cannot be loaded. */
  static void require() {
    if (!loaded) {
      load();
    }
  }

  /** Tries to load the native code once. {@link #require} reports why it cannot. */
  static boolean isAvailable() {
    try {
      if (!failed) {
        require();
      }
    } catch (RuntimeException | LinkageError e) {
      failed = true;
    }
    return loaded;
  }

  private static synchronized void load() {
    if (loaded) {
      return;
    }
    try {
      Path folder = Files.createTempDirectory(NativeFolder.find(), "zstd-");
      try {
        Native.load(folder.toFile());
      } finally {
        delete(folder.toFile()); // The code stays loaded; a killed process leaves no files.
      }
    } catch (IOException e) {
      throw new UncheckedIOException("the native code of zstd cannot be unpacked", e);
    } catch (UnsatisfiedLinkError e) {
      throw new IllegalStateException("the native code of zstd cannot be loaded", e);
    }
    loaded = true;
  }

  private static void delete(File folder) {
    File @Nullable [] files = folder.listFiles();
    for (File file : files == null ? new File[0] : files) {
      var unused = file.delete();
    }
    var unusedToo = folder.delete();
  }
}
