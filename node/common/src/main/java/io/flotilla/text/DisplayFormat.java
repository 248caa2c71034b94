package io.flotilla.text;

import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HexFormat;
import java.util.Locale;

/** Formats numbers, times, addresses and untrusted text for display. Stateless. */
public final class DisplayFormat {

  private DisplayFormat() {}

  /** {@code 101,229}. Formatted by hand, because Java's formatter loads locale data. */
  public static String count(long number) {
    StringBuilder digits = new StringBuilder(String.valueOf(number));
    int first = number < 0 ? 1 : 0;
    for (int i = digits.length() - 3; i > first; i -= 3) {
      digits.insert(i, ',');
    }
    return digits.toString();
  }

  /** {@code 1 event}, {@code 2 events}. */
  public static String count(long number, String noun) {
    return count(number) + " " + noun + (number == 1 ? "" : "s");
  }

  /** {@code 512 B}, {@code 1.5 KiB}, {@code 3.2 MiB}. */
  public static String bytes(long bytes) {
    if (bytes < 1024) {
      return bytes + " B";
    }
    double value = bytes;
    int unit = -1;
    while (value >= 1024 && unit < 3) {
      value /= 1024;
      unit++;
    }
    return String.format(Locale.ROOT, "%.1f %ciB", value, "KMGT".charAt(unit));
  }

  /** {@code host:9095}, {@code [::1]:9095}. An IPv6 host may come with or without brackets. */
  public static String address(String host, int port) {
    boolean bareIpv6 = host.contains(":") && !host.startsWith("[");
    return (bareIpv6 ? "[" + host + "]" : host) + ":" + port;
  }

  /** {@code 850 ms}, {@code 4.2 s}. */
  public static String duration(Duration duration) {
    long millis = duration.toMillis();
    return millis < 1000
        ? millis + " ms"
        : String.format(Locale.ROOT, "%.1f s", duration.toMillis() / 1000.0);
  }

  /**
   * Formats a duration in one unit: {@code 850 ms}, {@code 42 s}, {@code 2 min}, {@code 3 h},
   * {@code 4 days}.
   */
  public static String span(Duration time) {
    if (time.compareTo(Duration.ofSeconds(1)) < 0) {
      return time.toMillis() + " ms";
    }
    if (time.compareTo(Duration.ofSeconds(100)) < 0) {
      return Math.round(time.toMillis() / 1000.0) + " s";
    }
    if (time.compareTo(Duration.ofMinutes(100)) < 0) {
      return Math.round(time.toSeconds() / 60.0) + " min";
    }
    if (time.compareTo(Duration.ofDays(2)) < 0) {
      return Math.round(time.toMinutes() / 60.0) + " h";
    }
    return count(Math.round(time.toHours() / 24.0)) + " days";
  }

  /**
   * The bytes as text, or as {@code 0x} and hex if they are not UTF-8. Not yet {@link #printable}.
   *
   * @param whole false if they were cut, possibly within a character
   */
  public static String textOrHex(byte[] bytes, boolean whole) {
    CharBuffer text = CharBuffer.allocate(bytes.length);
    return StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes), text, whole).isError()
        ? "0x" + HexFormat.of().formatHex(bytes)
        : text.flip().toString();
  }

  /** Quotes a word for a suggested command, unless a shell takes it as it is. */
  public static String shellWord(String word) {
    return word.matches("[\\w.,:/=@%+-]+") ? word : "'" + word.replace("'", "'\\''") + "'";
  }

  /**
   * Makes untrusted text safe for one line of a terminal. Escapes control characters, so that an
   * event cannot move the cursor or fake a row.
   */
  public static String printable(String text) {
    StringBuilder safe = new StringBuilder(text.length());
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      switch (c) {
        case '\n' -> safe.append("\\n");
        case '\r' -> safe.append("\\r");
        case '\t' -> safe.append("\\t");
        default -> {
          if (Character.isISOControl(c) || reorders(c)) {
            safe.append(String.format(Locale.ROOT, "\\u%04x", (int) c));
          } else {
            safe.append(c);
          }
        }
      }
    }
    return safe.toString();
  }

  /** Whether the character starts a new line or changes the direction of the text after it. */
  private static boolean reorders(char c) {
    return (c >= 0x2028 && c <= 0x202E) || (c >= 0x2066 && c <= 0x2069);
  }

  /** {@code 3 Raft groups left, 1.5 GiB, about 2m}. A time of zero is left out. */
  public static String left(int number, String noun, long bytes, Duration time) {
    return count(number, noun)
        + " left, "
        + bytes(bytes)
        + (time.isZero() ? "" : ", about " + span(time));
  }
}
