package io.flotilla.cli.access;

import io.flotilla.cli.command.Examples;
import io.flotilla.cli.command.WatchableAction;
import io.flotilla.cli.output.Printer;
import io.flotilla.cli.output.Table;
import io.flotilla.cli.output.Text;
import io.flotilla.client.FlotillaClient;
import io.flotilla.client.Quota;
import io.flotilla.client.UserDescription;
import java.time.Instant;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** {@code flotilla user list}. */
@Examples(
    value = {"flotilla user list", "flotilla user list -o ndjson"},
    seeAlso = {"flotilla acl list"})
final class UserListCommand extends WatchableAction<List<UserListCommand.Row>> {

  /** A user; or role:NAME or *, if it has a quota. */
  record Row(
      String name,
      List<String> roles,
      boolean locked,
      List<String> tokens,
      int rules,
      Instant created,
      QuotaRow quota,
      boolean password) {}

  @Override
  protected String intent() {
    return "list users";
  }

  @Override
  protected void queryAndPrint(FlotillaClient client, Printer printer) {
    List<Row> rows =
        client.access().listUsers().stream()
            .filter(user -> !user.name().matches("role:.*|\\*") || !user.quota().equals(Quota.NONE))
            .map(
                user ->
                    new Row(
                        user.name(),
                        user.roles(),
                        user.locked(),
                        user.tokens().stream().map(UserDescription.Token::id).toList(),
                        user.rules().size(),
                        user.created(),
                        QuotaRow.of(user.quota()),
                        !user.passwords().isEmpty()))
            .toList();
    Table<Row> table =
        new Table<Row>()
            .text("USER", Row::name)
            .text("ROLES", row -> String.join(", ", row.roles()))
            .number("RULES", Row::rules)
            .text(
                "TOKENS",
                row ->
                    Stream.concat(
                            row.tokens().stream(),
                            Stream.ofNullable(row.password() ? "a password" : null))
                        .collect(Collectors.joining(", ")))
            .text("LOCKED", row -> row.locked() ? "yes" : "no")
            .text("QUOTA", row -> String.join(", ", row.quota().words()))
            .wideText("CREATED", row -> Text.time(row.created(), utc()));
    printer.list(rows, table, "no users. Next: flotilla user create NAME --publish TOPIC");
  }
}
