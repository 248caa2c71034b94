package io.flotilla.cli.cluster;

import io.flotilla.cli.command.ClusterAction;
import io.flotilla.cli.command.Examples;
import io.flotilla.cli.error.CliException;
import io.flotilla.cli.error.ExitCode;
import io.flotilla.cli.output.Printer;
import io.flotilla.cli.output.Table;
import io.flotilla.cli.output.Text;
import io.flotilla.client.FlotillaClient;
import io.flotilla.client.JoinTokenList;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** {@code flotilla node tokens}. */
@Examples(
    value = {
      "flotilla node tokens",
      "flotilla node tokens --disable",
      "flotilla node tokens --enable -o json"
    },
    notes = {
      "Whoever has used a token has the cluster file. Revoking that token does not take it back."
    },
    seeAlso = {"flotilla node token"})
final class NodeTokensCommand extends ClusterAction<NodeTokensCommand.Result> {
  /** The join tokens, after any change. */
  record Result(boolean enabled, List<Row> tokens) {}

  /** A join token, without its secret. */
  record Row(String id, String creator, Instant expires, boolean used) {}

  @Option(names = "--revoke", paramLabel = "ID", description = "Revokes this token.")
  @Nullable String revoke;

  @Option(names = "--disable", description = "Revokes all tokens, and allows no new ones.")
  boolean disable;

  @Option(names = "--enable", description = "Allows new tokens again. Needs the cluster file.")
  boolean enable;

  @Override
  protected String intent() {
    return (revoke != null || disable || enable ? "change" : "list") + " the join tokens";
  }

  @Override
  protected ExitCode run(FlotillaClient client, Printer printer) {
    if (disable && enable) {
      throw CliException.usage(
          "cannot change the join tokens",
          "--disable and --enable contradict each other",
          "give only one of them");
    }
    if (revoke != null) {
      client.access().revokeJoinToken(revoke);
    }
    if (disable || enable) {
      client.access().enableJoinTokens(enable);
    }
    JoinTokenList all = client.access().listJoinTokens();
    List<Row> rows =
        all.tokens().stream()
            .map(one -> new Row(one.id(), one.creator(), one.expires(), one.used()))
            .toList();
    printer.one(new Result(all.enabled(), rows), result -> text(result, printer.wide()));
    return ExitCode.DONE;
  }

  private List<String> text(Result result, boolean wide) {
    if (result.tokens().isEmpty()) {
      return List.of(result.enabled() ? "there are no join tokens" : "join tokens are turned off");
    }
    return new Table<Row>()
        .text("ID", Row::id)
        .text("CREATOR", Row::creator)
        .text("EXPIRES", row -> Text.time(row.expires(), utc()))
        .text("USED", row -> row.used() ? "yes" : "no")
        .render(result.tokens(), wide);
  }
}
