package io.flotilla.cli.backup;

import io.flotilla.cli.command.Examples;
import io.flotilla.cli.error.ExitCode;
import io.flotilla.cli.error.Failures;
import io.flotilla.cli.output.Printer;
import io.flotilla.cli.output.Text;
import io.flotilla.client.FlotillaClient;
import io.flotilla.client.FlotillaClientException;
import io.flotilla.proto.types.v1.ErrorReason;
import io.flotilla.proto.v1.Restore;
import io.flotilla.proto.v1.RestoreTopicRequest;
import io.flotilla.text.DisplayFormat;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code flotilla topic restore NAME...}. */
@Examples(
    value = {
      "flotilla topic restore orders",
      "flotilla topic restore orders --at -15m --as orders-old",
      "flotilla topic restore orders --from s3://acme/prod --as orders-copy --dry-run"
    },
    notes = {
      "Without --at, it takes the last point that has the topic. It never overwrites a topic: use",
      "--as while the name is taken. Events keep their offsets. The new topic opens when it is",
      "complete, with its retention paused. Ctrl-C ends the command, not the restore."
    },
    seeAlso = {"flotilla backup list", "flotilla topic alter", "flotilla operation watch"})
public final class TopicRestoreCommand extends BucketAction<Restore> {

  @Parameters(
      paramLabel = "NAME",
      arity = "1..*",
      description = "The topic's name in the backup. Several are restored and reported in turn.")
  List<String> names = List.of();

  @Option(
      names = "--as",
      paramLabel = "NAME",
      description = "The name of the new topic. Default: the same name.")
  String newName = "";

  @Option(
      names = "--from",
      paramLabel = "URL",
      converter = UrlConverter.class,
      description = UrlConverter.FORMS + " Default: this cluster's backup.")
  String url = "";

  @Option(
      names = "--id",
      paramLabel = "N",
      split = ",",
      description =
          "The topic's id in the backup, if several topics had the name. One for each NAME.")
  List<Long> topicIds = new ArrayList<>();

  @Mixin PointOptions point = new PointOptions();

  @Mixin RestoreOptions how = new RestoreOptions();

  @Override
  protected String intent() {
    return names.size() == 1 ? "restore topic \"" + names.get(0) + "\"" : "restore the topics";
  }

  @Override
  protected ExitCode run(FlotillaClient client, Printer printer) throws InterruptedException {
    if (names.size() > 1 && !newName.isEmpty()) {
      throw cannot("--as is the name of one topic", "restore them one by one");
    }
    if (!topicIds.isEmpty() && topicIds.size() != names.size()) {
      throw cannot("--id needs one id for each name", "separate the ids with commas");
    }
    ExitCode result = ExitCode.DONE;
    for (int i = 0; i < names.size(); i++) {
      ExitCode one =
          restore(names.get(i), topicIds.isEmpty() ? 0 : topicIds.get(i), client, printer);
      result = result == ExitCode.NO ? result : one;
    }
    return result;
  }

  private ExitCode restore(String name, long topicId, FlotillaClient client, Printer printer)
      throws InterruptedException {
    var wanted =
        RestoreTopicRequest.newBuilder()
            .setSource(point.source(url))
            .setTopic(name)
            .setTopicId(topicId)
            .setNewName(newName)
            .setPartial(how.partial)
            .setValidateOnly(how.dryRun)
            .build();
    Restore begun;
    try {
      begun = client.admin().backups().restoreTopic(wanted, timeout());
    } catch (FlotillaClientException e) {
      if (names.size() == 1 || e.kind() != FlotillaClientException.Kind.REFUSED) {
        throw explained(name, e);
      }
      printer.note(Text.printable("cannot restore topic " + name + ": " + e.getMessage()));
      return ExitCode.NO;
    }
    return how.finish(begun, client.admin(), printer, utc());
  }

  /** The usual advice for these reasons is about the cluster's topics, not those of a backup. */
  private RuntimeException explained(String name, FlotillaClientException e) {
    String message = "cannot " + intent() + ": " + e.getMessage();
    if (e.reason() == ErrorReason.ERROR_REASON_TOPIC_EXISTS) {
      return Failures.advised(
          e.reason(),
          message,
          "a restore never overwrites a topic",
          "give the new topic another name: --as " + name + "-old");
    }
    if (e.reason() == ErrorReason.ERROR_REASON_TOPIC_NOT_FOUND) {
      return Failures.advised(
          e.reason(),
          message,
          "the backup does not have this topic at that time",
          ("see what it has: flotilla backup list "
                  + (url.isEmpty() ? "" : DisplayFormat.shellWord(url)))
              .strip());
    }
    return e;
  }
}
