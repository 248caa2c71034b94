package io.flotilla.cli.publish;

import io.flotilla.cli.command.PositionConverter;
import io.flotilla.client.Event;
import io.flotilla.client.ScheduleStatus;
import io.flotilla.client.Scheduler;
import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Option;
import picocli.CommandLine.TypeConversionException;

/** The options of {@code publish} that schedule its event. */
final class Later {

  @Option(
      names = "--in",
      paramLabel = "DURATION",
      description = "Publishes the event of --value after this time, such as 90s or 24h.")
  @Nullable Duration delay;

  @Option(
      names = "--at",
      paramLabel = "TIME",
      converter = AtConverter.class,
      description =
          "Publishes it at this time: 2030-11-22T10:00:00Z, or 2030-11-22T10:00 (local time).")
  @Nullable Instant at;

  @Option(
      names = "--id",
      paramLabel = "ID",
      description =
          "With --in or --at: names the event, together with its key. The same command again then"
              + " schedules nothing. Default: a random id.")
  @Nullable String id;

  @Option(
      names = "--revision",
      paramLabel = "N",
      description =
          "With --id: replaces the event of that name if this is higher than its revision."
              + " Default: 0.")
  long revision;

  boolean isGiven() {
    return revision != 0 || delay != null || at != null || id != null;
  }

  /** The id; a random one stays the same. */
  String id() {
    if (id == null) {
      id = UUID.randomUUID().toString();
    }
    return id;
  }

  ScheduleStatus schedule(Scheduler scheduler, String topic, Event event) {
    return at != null
        ? scheduler.schedule(topic, id(), event, at)
        : scheduler.schedule(topic, id(), event, Objects.requireNonNull(delay));
  }

  /** Parses the time of {@code --at}. */
  static final class AtConverter implements ITypeConverter<Instant> {

    @Override
    public Instant convert(String text) {
      return PositionConverter.instant(text)
          .orElseThrow(
              () ->
                  new TypeConversionException(
                      "\"" + text + "\" is not a time such as 2030-11-22T10:00; or use --in 24h"));
    }
  }
}
