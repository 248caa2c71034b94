package io.flotilla.client.internal.common;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** Checks arguments; the exception names the invalid argument and its value. Stateless. */
public final class Arguments {

  private Arguments() {}

  /** Throws a {@link NullPointerException} that names the missing argument. */
  public static void notNull(String name, @Nullable Object found) {
    if (found == null) {
      throw new NullPointerException(name + " is needed, found null");
    }
  }

  public static void range(String name, long found, long first, long last) {
    if (found < first || found > last) {
      throw new IllegalArgumentException(
          name + " must be between " + first + " and " + last + ", found " + found);
    }
  }

  /** Checks the minimum. There is no maximum, so waiting forever is allowed. */
  public static void duration(String name, Duration found, Duration least) {
    notNull(name, found);
    if (found.compareTo(least) < 0) {
      throw new IllegalArgumentException(name + " must be at least " + least + ", found " + found);
    }
  }
}
