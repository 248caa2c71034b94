package io.flotilla.cli.access;

import io.flotilla.cli.command.ClusterAction;
import io.flotilla.cli.command.Examples;
import io.flotilla.cli.error.ExitCode;
import io.flotilla.cli.output.Printer;
import io.flotilla.client.AccessRule;
import io.flotilla.client.FlotillaClient;
import io.flotilla.proto.types.v1.Operation;
import io.flotilla.proto.types.v1.Resource;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code flotilla user create NAME}. */
@Examples(
    value = {
      "flotilla user create billing --publish 'orders-*' --group mailers",
      "flotilla user create anna --role admin",
      "flotilla user create grafana --role viewer -o json"
    },
    notes = {
      "Programs send the token with each call, as \"authorization: Bearer TOKEN\".",
      "The token is shown once and not stored. To create another: flotilla user token."
    },
    seeAlso = {"flotilla acl allow", "flotilla login"})
final class UserCreateCommand extends ClusterAction<UserCreateCommand.Output> {

  /** A new user. */
  record Output(String name, String token) {}

  @Parameters(paramLabel = "NAME", description = "Letters, digits, and any of . _ - @ + /.")
  String name = "";

  @Option(
      names = "--role",
      paramLabel = "ROLE",
      description =
          "admin may do everything, viewer may see everything. Other roles get their"
              + " permissions from rules: flotilla acl allow role:ROLE. Can be repeated.")
  List<String> roles = new ArrayList<>();

  @Option(
      names = "--publish",
      paramLabel = "TOPIC",
      description =
          "Allows publishing to this topic; 'orders-*' matches a prefix. Can be repeated.")
  List<String> publish = new ArrayList<>();

  @Option(
      names = "--subscribe",
      paramLabel = "TOPIC",
      description = "Allows reading this topic or prefix. Can be repeated.")
  List<String> subscribe = new ArrayList<>();

  @Option(
      names = "--group",
      paramLabel = "GROUP",
      description = "Allows joining this consumer group, or groups with a prefix. Can be repeated.")
  List<String> groups = new ArrayList<>();

  @Override
  protected String intent() {
    return "create user \"" + name + "\"";
  }

  @Override
  protected ExitCode run(FlotillaClient client, Printer printer) {
    List<AccessRule> rules = new ArrayList<>();
    add(rules, Operation.OPERATION_WRITE, Resource.RESOURCE_TOPIC, publish);
    add(rules, Operation.OPERATION_READ, Resource.RESOURCE_TOPIC, subscribe);
    add(rules, Operation.OPERATION_READ, Resource.RESOURCE_GROUP, groups);
    String token = client.access().createUser(name, roles, rules);
    printer.one(
        new Output(name, token),
        reply ->
            List.of(
                "created user " + reply.name() + ". Its token is shown only once:",
                reply.token(),
                "Next, where it is needed: flotilla login " + login(printer)));
    return ExitCode.DONE;
  }

  private static void add(
      List<AccessRule> rules, Operation operation, Resource resource, List<String> names) {
    names.forEach(each -> rules.add(new AccessRule(operation, resource, each, false)));
  }
}
