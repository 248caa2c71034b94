package io.flotilla.cli.scheduled;

import io.flotilla.cli.command.ClusterAction;
import io.flotilla.cli.command.Examples;
import io.flotilla.cli.error.ExitCode;
import io.flotilla.cli.output.Printer;
import io.flotilla.client.FlotillaClient;
import io.flotilla.client.ScheduleStatus;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code flotilla scheduled cancel TOPIC ID}. */
@Examples(
    value = {
      "flotilla scheduled cancel notifications reminder-1 --key cart-7",
      "flotilla scheduled cancel notifications reminder-1 --key cart-7 -o json"
    },
    notes = {
      "Exits with 1 if the event is published or unknown. An unknown event stays cancelled for a",
      "day, because it may still be on its way."
    },
    seeAlso = {"flotilla scheduled list", "flotilla publish"})
final class ScheduledCancelCommand extends ClusterAction<ScheduleOutput> {

  @Parameters(index = "0", paramLabel = "TOPIC", description = "The topic.")
  String topic = "";

  @Parameters(index = "1", paramLabel = "ID", description = "The event's id.")
  String id = "";

  @Option(
      names = {"-k", "--key"},
      paramLabel = "KEY",
      description = "The event's key. Required if it has one.")
  @Nullable String key;

  @Option(
      names = "--key-base64",
      paramLabel = "KEY",
      description = "The same in Base64, for a key that is not text.")
  @Nullable String keyBase64;

  @Option(
      names = "--revision",
      paramLabel = "N",
      description =
          "At least the event's revision, as flotilla scheduled list shows it. Default: 0.")
  long revision;

  @Override
  protected String topic() {
    return topic;
  }

  @Override
  protected String intent() {
    return "cancel event \"" + id + "\" of \"" + topic + "\"";
  }

  @Override
  protected ExitCode run(FlotillaClient client, Printer printer) {
    ScheduleStatus status = client.scheduler().withRevision(revision).cancel(topic, id, keyBytes());
    ScheduleOutput output = ScheduleOutput.of(id, status);
    printer.one(output, output.text(topic, utc()));
    return status.state() == ScheduleStatus.State.CANCELLED ? ExitCode.DONE : ExitCode.NO;
  }

  private byte @Nullable [] keyBytes() {
    if (keyBase64 == null) {
      return key == null ? null : key.getBytes(StandardCharsets.UTF_8);
    }
    if (key != null) {
      throw cannot("--key and --key-base64 are both given", "leave one of them out");
    }
    try {
      return Base64.getDecoder().decode(keyBase64);
    } catch (IllegalArgumentException e) {
      throw cannot("--key-base64 is not Base64", "copy it from flotilla scheduled list -o wide");
    }
  }
}
