package io.flotilla.cli.access;

import io.flotilla.client.Quota;
import io.flotilla.text.DisplayFormat;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** A quota as the command line prints and parses it. */
record QuotaRow(
    @Nullable Long publishRate,
    @Nullable Long readRate,
    @Nullable Long requestRate,
    @Nullable Long streams) {

  private static final Pattern AMOUNT = Pattern.compile("(\\d{1,18})([a-zA-Z]*)");
  private static final Map<String, Long> BYTE_UNITS =
      Map.of(
          "B", 1L,
          "KB", 1_000L,
          "MB", 1_000_000L,
          "GB", 1_000_000_000L,
          "KiB", 1L << 10,
          "MiB", 1L << 20,
          "GiB", 1L << 30);

  static QuotaRow of(Quota quota) {
    return new QuotaRow(
        quota.publishRate(), quota.readRate(), quota.requestRate(), quota.streams());
  }

  /** Describes each limit that is set. */
  List<String> words() {
    List<String> words = new ArrayList<>();
    if (publishRate != null) {
      words.add("publish " + size(publishRate) + "/s");
    }
    if (readRate != null) {
      words.add("read " + size(readRate) + "/s");
    }
    if (requestRate != null) {
      words.add(DisplayFormat.count(requestRate, "request") + "/s");
    }
    if (streams != null) {
      words.add(DisplayFormat.count(streams, "stream"));
    }
    return words;
  }

  /** Formats a size in the largest unit that divides it evenly, probably as it was typed. */
  private static String size(long bytes) {
    return BYTE_UNITS.entrySet().stream()
        .filter(unit -> bytes % unit.getValue() == 0)
        .max(Map.Entry.comparingByValue())
        .map(unit -> bytes / unit.getValue() + unit.getKey())
        .orElseThrow();
  }

  /** Rejects 0, because the user may mean "nothing allowed" but would get "no limit". */
  private static long parse(String text, Map<String, Long> units, String example) {
    if (text.equals("none")) {
      return 0;
    }
    Matcher amount = AMOUNT.matcher(text);
    if (amount.matches()) {
      long number = Long.parseLong(amount.group(1));
      long unit = amount.group(2).isEmpty() ? 1 : units.getOrDefault(amount.group(2), 0L);
      if (number > 0 && unit > 0 && number <= Long.MAX_VALUE / unit) {
        return number * unit;
      }
    }
    throw new TypeConversionException(
        "\"" + text + "\" is not a limit such as " + example + "; none removes the limit");
  }

  /** Parses {@code 10MB}, or {@code none} as 0. */
  static final class Size implements ITypeConverter<Long> {
    @Override
    public Long convert(String text) {
      return parse(text, BYTE_UNITS, "10MB or 512KiB");
    }
  }

  /** Parses {@code 100}, or {@code none} as 0. */
  static final class Count implements ITypeConverter<Long> {
    @Override
    public Long convert(String text) {
      return parse(text, Map.of(), "100");
    }
  }
}
