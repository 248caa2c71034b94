package io.flotilla.cli.access;

import com.google.protobuf.ByteString;
import io.flotilla.cli.command.ClusterAction;
import io.flotilla.cli.command.Examples;
import io.flotilla.cli.error.ExitCode;
import io.flotilla.cli.output.Printer;
import io.flotilla.cli.output.Table;
import io.flotilla.cli.output.Text;
import io.flotilla.client.FlotillaClient;
import io.flotilla.client.FlotillaClientException;
import io.flotilla.client.PasswordKeys;
import io.flotilla.client.UserDescription;
import io.flotilla.proto.v1.AlterUserRequest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code flotilla user import FILE}. */
@Examples(
    value = {"flotilla user import metadata.txt", "flotilla user import metadata.txt -o json"},
    notes = {
      "The file has the output of kafka-dump-log --cluster-metadata-decoder, for the newest",
      "snapshot and then the log; or of kafka-configs --zookeeper --describe --entity-type users.",
      "Passwords that an earlier import has brought are deleted if the file lacks them.",
      "A user that has got a token or a password here is skipped, since it may be somebody else."
    },
    seeAlso = {"flotilla user password", "flotilla user list"})
final class UserImportCommand extends ClusterAction<List<UserImportCommand.Row>> {

  private static final int MOVES_LEVEL = 4;
  private static final String IMPORTED = "imported";
  private static final String DELETED = "deleted";

  /** What became of one password. */
  record Row(String name, String mechanism, String result) {}

  @Parameters(paramLabel = "FILE", description = "What Kafka's tool has printed.")
  Path file = Path.of("");

  @Option(
      names = "--replace",
      description = "Also sets the password of a user that has a token or a password.")
  boolean replace;

  @Override
  protected String intent() {
    return "import users from " + file;
  }

  @Override
  protected ExitCode run(FlotillaClient client, Printer printer) throws IOException {
    Map<String, Map<String, PasswordKeys>> users = ScramDump.read(file);
    if (users.isEmpty()) {
      throw cannot("it has no SCRAM credentials", "flotilla user import --help");
    }
    if (client.admin().describeCluster(false).features().current() < MOVES_LEVEL) {
      throw cannot("older nodes do not mark imported passwords", "flotilla cluster upgrade");
    }
    List<UserDescription> before = client.access().listUsers();
    before.stream()
        .filter(user -> !user.passwords().isEmpty())
        .forEach(user -> users.putIfAbsent(user.name(), Map.of()));
    Set<String> present = before.stream().map(UserDescription::name).collect(Collectors.toSet());
    List<Row> rows = new ArrayList<>();
    users.forEach((name, passwords) -> {
      String result = passwords.isEmpty() ? DELETED : set(client, name, passwords.values());
      if (!result.equals(IMPORTED) && present.contains(name)) {
        client.access().alterUser(move(name).build()); // Kafka may have revoked the old one.
      }
      passwords.keySet().forEach(mechanism -> rows.add(new Row(name, mechanism, result)));
    });
    boolean complete = rows.stream().allMatch(row -> row.result.equals(IMPORTED));
    noteOthers(before, client.access().listUsers(), users, rows, printer);
    printer.list(
        rows,
        new Table<Row>()
            .text("USER", Row::name)
            .text("MECHANISM", Row::mechanism)
            .text("RESULT", Row::result),
        "all passwords in the file were deleted");
    if (!complete) {
      throw cannot("some passwords were left out", "see their results above");
    }
    return ExitCode.DONE;
  }

  /** Adds the deleted passwords. Others were set here, or by a version that did not mark them. */
  private static void noteOthers(
      List<UserDescription> before,
      List<UserDescription> after,
      Map<String, Map<String, PasswordKeys>> file,
      List<Row> rows,
      Printer printer) {
    Set<Row> deleted = new LinkedHashSet<>();
    for (UserDescription user : before) {
      user.passwords().forEach(one -> deleted.add(new Row(user.name(), one, DELETED)));
    }
    for (UserDescription user : after) {
      user.passwords().forEach(one -> deleted.remove(new Row(user.name(), one, DELETED)));
      if (!file.getOrDefault(user.name(), Map.of()).keySet().containsAll(user.passwords())) {
        printer.note(
            "warning: %s has a password here that is not in the file; see flotilla user list"
                .formatted(Text.printable(user.name())));
      }
    }
    rows.addAll(deleted);
  }

  private static AlterUserRequest.Builder move(String name) {
    return AlterUserRequest.newBuilder()
        .setName(name)
        .setCreateIfMissing(true)
        .setMovesPasswords(true);
  }

  private String set(FlotillaClient client, String name, Collection<PasswordKeys> passwords) {
    try {
      AlterUserRequest.Builder change = move(name).setUnlessTaken(!replace);
      for (PasswordKeys keys : passwords) {
        change
            .addSetPasswordsBuilder()
            .setMechanism(keys.mechanism())
            .setIterations(keys.iterations())
            .setSalt(decoded(keys.salt()))
            .setStoredKey(decoded(keys.storedKey()))
            .setServerKey(decoded(keys.serverKey()));
      }
      client.access().alterUser(change.build());
      return IMPORTED;
    } catch (IllegalArgumentException e) {
      return "its keys are not in Base64";
    } catch (FlotillaClientException e) {
      return switch (e.reason()) {
        case ERROR_REASON_USER_EXISTS -> "the user exists: add --replace";
        case ERROR_REASON_INVALID_ARGUMENT -> String.valueOf(e.getMessage());
        case null, default -> throw e;
      };
    }
  }

  private static ByteString decoded(String base64) {
    return ByteString.copyFrom(Base64.getDecoder().decode(base64));
  }
}
