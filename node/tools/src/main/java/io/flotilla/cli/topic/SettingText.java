package io.flotilla.cli.topic;

import io.flotilla.cli.command.DurationConverter;
import io.flotilla.cli.error.CliException;
import io.flotilla.cli.topic.TopicDetail.SettingRow;
import io.flotilla.client.Cleanup;
import io.flotilla.client.TopicSettings;
import io.flotilla.client.TopicSettings.Name;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import picocli.CommandLine.TypeConversionException;

/** Parses and formats topic settings for the command line. Stateless. */
final class SettingText {

  static final String FORMS =
      "retention.time=7d (or unlimited): how long events are kept. retention.bytes=1GiB (or"
          + " unlimited): how much is kept per partition. cleanup=delete|compact|both: delete by"
          + " age and size, compact by key. Also: compaction.lag.min=1m, compaction.lag.max=1d,"
          + " compaction.dirty.percent=50, tombstone.retention=1d. compress=false: do not compress"
          + " batches that arrive uncompressed. message.bytes.max=100KiB: the largest event."
          + " backup=false: leave the topic out of the backup, only at creation."
          + " retention.paused=true: remove no events. local.time=6h, local.bytes=10GiB: keep only"
          + " that much on the nodes, and older events only in the backup."
          + " schedule.paused=true: publish no scheduled events. Repeatable.";

  private static final String UNLIMITED = "unlimited";
  private static final Pattern SIZE = Pattern.compile("(\\d{1,15})(B|KiB|MiB|GiB|TiB)?");

  private SettingText() {}

  static String name(Name name) {
    return name.name().toLowerCase(Locale.ROOT).replace('_', '.');
  }

  private static Name name(String text) {
    for (Name name : Name.values()) {
      if (name(name).equals(text)) {
        return name;
      }
    }
    throw CliException.usage(
        "cannot use the setting \"" + text + "\"",
        "topics have no such setting",
        "use one of "
            + Arrays.stream(Name.values())
                .map(SettingText::name)
                .collect(Collectors.joining(", ")));
  }

  static Set<Name> names(List<String> texts) {
    EnumSet<Name> names = EnumSet.noneOf(Name.class);
    texts.forEach(text -> names.add(name(text)));
    return names;
  }

  static TopicSettings settings(Map<String, String> texts) {
    TopicSettings settings = TopicSettings.NONE;
    for (Map.Entry<String, String> text : texts.entrySet()) {
      settings = with(settings, name(text.getKey()), text.getValue());
    }
    return settings;
  }

  private static TopicSettings with(TopicSettings settings, Name name, String text) {
    return switch (name) {
      case RETENTION_TIME -> settings.withRetentionTime(time(name, text));
      case RETENTION_BYTES -> settings.withRetentionBytes(bytes(name, text, Long.MAX_VALUE));
      case LOCAL_TIME -> settings.withLocalTime(time(name, text));
      case LOCAL_BYTES -> settings.withLocalBytes(bytes(name, text, Long.MAX_VALUE));
      case CLEANUP -> settings.withCleanup(cleanup(text));
      case COMPACTION_LAG_MIN -> settings.withCompactionLagMin(time(name, text));
      case COMPACTION_LAG_MAX -> settings.withCompactionLagMax(time(name, text));
      case COMPACTION_DIRTY_PERCENT -> settings.withCompactionDirtyPercent(percent(text));
      case TOMBSTONE_RETENTION -> settings.withTombstoneRetention(time(name, text));
      case COMPRESS -> settings.withCompress(truth(name, text));
      case BACKUP -> settings.withBackup(truth(name, text));
      case RETENTION_PAUSED -> settings.withRetentionPaused(truth(name, text));
      case SCHEDULE_PAUSED -> settings.withSchedulePaused(truth(name, text));
      case MESSAGE_BYTES_MAX ->
          settings.withMessageBytesMax((int) bytes(name, text, Integer.MAX_VALUE));
    };
  }

  private static Cleanup cleanup(String text) {
    for (Cleanup cleanup : Cleanup.values()) {
      if (text(cleanup).equals(text)) {
        return cleanup;
      }
    }
    throw CliException.usage(
        "cannot set cleanup to \"" + text + "\"",
        "it is not one of delete, compact and both",
        "use for example --set cleanup=compact");
  }

  private static boolean truth(Name name, String text) {
    if (!text.matches("true|false")) {
      throw CliException.usage(
          "cannot set " + name(name) + " to \"" + text + "\"",
          "it is neither true nor false",
          "use for example --set " + name(name) + "=false");
    }
    return Boolean.parseBoolean(text);
  }

  private static int percent(String text) {
    if (!text.matches("\\d{1,3}%?")) {
      throw CliException.usage(
          "cannot set compaction.dirty.percent to \"" + text + "\"",
          "it is not a number from 0 to 100",
          "use for example --set compaction.dirty.percent=50");
    }
    return Integer.parseInt(text.replace("%", ""));
  }

  private static Duration time(Name name, String text) {
    if (text.equals(UNLIMITED)) {
      return TopicSettings.FOREVER;
    }
    try {
      return new DurationConverter().convert(text);
    } catch (TypeConversionException e) {
      throw CliException.usage(
          "cannot set " + name(name) + " to \"" + text + "\"",
          String.valueOf(e.getMessage()),
          "use for example --set " + name(name) + "=7d");
    }
  }

  private static long bytes(Name name, String text, long max) {
    if (name != Name.MESSAGE_BYTES_MAX && text.equals(UNLIMITED)) {
      return TopicSettings.UNLIMITED;
    }
    Matcher size = SIZE.matcher(text);
    if (!size.matches()) {
      throw notASize(name, text);
    }
    String unit = size.group(2) == null ? "B" : size.group(2);
    int shift = 10 * List.of("B", "KiB", "MiB", "GiB", "TiB").indexOf(unit);
    long number = Long.parseLong(size.group(1));
    if (number > max >> shift) {
      throw notASize(name, text);
    }
    return number << shift;
  }

  private static CliException notASize(Name name, String text) {
    return CliException.usage(
        "cannot set " + name(name) + " to \"" + text + "\"",
        "it is not a size such as 512MiB or 1GiB",
        name == Name.RETENTION_BYTES
            ? "use for example --set retention.bytes=1GiB or --set retention.bytes=unlimited"
            : "use for example --set " + name(name) + "=100KiB, or --reset " + name(name));
  }

  /** A setting's value in the form that {@code --set} accepts. */
  static String value(TopicSettings settings, Name name) {
    Object value = settings.get(name);
    if (name == Name.MESSAGE_BYTES_MAX) {
      return value instanceof Integer bytes ? text(bytes.longValue()) : "batch.max-bytes";
    }
    if (value == null && (name == Name.LOCAL_TIME || name == Name.LOCAL_BYTES)) {
      return UNLIMITED;
    }
    if (value == null && name == Name.SCHEDULE_PAUSED) {
      return "false";
    }
    if (value instanceof Duration time) {
      return text(time);
    }
    if (value instanceof Long bytes) {
      return text(bytes);
    }
    return value instanceof Cleanup cleanup
        ? text(cleanup)
        : value == null ? "?" : value.toString();
  }

  private static String text(Cleanup cleanup) {
    return cleanup.name().toLowerCase(Locale.ROOT);
  }

  private static String text(Duration time) {
    return time.isNegative() ? UNLIMITED : DurationConverter.text(time);
  }

  private static String text(long bytes) {
    if (bytes < 0) {
      return UNLIMITED;
    }
    String[] units = {"TiB", "GiB", "MiB", "KiB"};
    for (int i = 0; i < units.length; i++) {
      int shift = 10 * (units.length - i);
      if (bytes > 0 && bytes % (1L << shift) == 0) {
        return (bytes >> shift) + units[i];
      }
    }
    return bytes + "B";
  }

  static String source(TopicSettings own, Name name) {
    return own.has(name) ? "topic" : "default";
  }

  static List<SettingRow> rows(TopicSettings inForce, TopicSettings own) {
    List<SettingRow> rows = new ArrayList<>();
    for (Name name : Name.values()) {
      if (inForce.has(name)) {
        rows.add(new SettingRow(name(name), value(inForce, name), source(own, name)));
      }
    }
    new TreeMap<>(own.kafka())
        .forEach((name, value) -> rows.add(new SettingRow("kafka:" + name, value, "topic")));
    return rows;
  }
}
