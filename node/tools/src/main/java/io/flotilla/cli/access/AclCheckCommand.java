package io.flotilla.cli.access;

import io.flotilla.cli.command.ClusterAction;
import io.flotilla.cli.command.Examples;
import io.flotilla.cli.error.ExitCode;
import io.flotilla.cli.output.Printer;
import io.flotilla.client.AccessCheck;
import io.flotilla.client.FlotillaClient;
import io.flotilla.proto.types.v1.Resource;
import picocli.CommandLine.Parameters;

/** {@code flotilla acl check USER OPERATION RESOURCE}. */
@Examples(
    value = {
      "flotilla acl check billing publish orders-7",
      "flotilla acl check billing subscribe group:mailers -o json"
    },
    seeAlso = {"flotilla acl list"})
final class AclCheckCommand extends ClusterAction<AclCheckCommand.Output> {

  /** Whether a user may perform an operation. */
  record Output(boolean allowed, String because) {}

  @Parameters(index = "0", paramLabel = "USER", description = "The user.")
  String user = "";

  @Parameters(index = "1", paramLabel = "OPERATION", description = Verb.LIST)
  Verb verb = Verb.READ;

  @Parameters(
      index = "2",
      paramLabel = "RESOURCE",
      converter = Target.Converter.class,
      description = "A topic, group:NAME, producer:NAME, or cluster.")
  Target target = new Target(Resource.RESOURCE_CLUSTER, "");

  @Override
  protected String intent() {
    return "check what " + user + " may do";
  }

  @Override
  protected ExitCode run(FlotillaClient client, Printer printer) {
    AccessCheck check =
        client.access().check(user, verb.operation(), target.resource(), target.name());
    printer.one(
        new Output(check.allowed(), check.reason()),
        (check.allowed() ? "yes: " : "no: ") + check.reason());
    return check.allowed() ? ExitCode.DONE : ExitCode.NO;
  }
}
