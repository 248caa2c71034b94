package io.flotilla.cli.backup;

import io.flotilla.cli.command.Examples;
import io.flotilla.cli.command.TypedName;
import io.flotilla.cli.error.ExitCode;
import io.flotilla.cli.output.Printer;
import io.flotilla.cli.output.Text;
import io.flotilla.client.FlotillaClient;
import java.io.IOException;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * {@code flotilla backup evict TOPIC}: asks for the name to be typed, or requires {@code --yes}.
 */
@Examples(
    value = {"flotilla backup evict orders", "flotilla backup evict orders --yes"},
    notes = {
      "For a full disk while the bucket is down. Normally the nodes read events back from the",
      "bucket before they evict them. This command skips that, for events that were uploaded and",
      "exceed local.time or local.bytes. Lower those settings first to evict more."
    },
    seeAlso = {"flotilla backup status", "flotilla topic describe"})
final class BackupEvictCommand extends BucketAction<BackupEvictCommand.Output> {

  /** What has left the nodes' disks. */
  record Output(String name, long evictedBytes) {}

  @Parameters(paramLabel = "TOPIC", description = "The topic.")
  String name = "";

  @Option(
      names = {"-y", "--yes"},
      description = "Does not ask for confirmation. Required without a terminal.")
  boolean yes;

  @Override
  protected String topic() {
    return name;
  }

  @Override
  protected String intent() {
    return "evict topic \"" + name + "\"";
  }

  @Override
  protected ExitCode run(FlotillaClient client, Printer printer) throws IOException {
    if (!yes) {
      TypedName sure = TypedName.of("topic", name, "evict", "evicted");
      sure.requireTerminal(printer.terminal());
      printer.note(
          "This deletes old events from all nodes, without checking that the bucket still has"
              + " them. If it does not, they are lost.");
      sure.ask(printer.terminal(), () -> client.admin().describeTopic(name).topicId());
    }
    long bytes = client.admin().backups().evict(name, timeout());
    printer.one(
        new Output(name, bytes),
        bytes == 0
            ? "no uploaded events exceed local.time or local.bytes. Nothing changed."
            : "evicted " + Text.bytes(bytes) + " of topic " + name + " from each replica");
    return ExitCode.DONE;
  }
}
