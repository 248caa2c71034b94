package io.flotilla.cli.access;

import io.flotilla.cli.command.CommandTable;
import java.util.List;

/** The subcommands of {@code user}, {@code acl}, {@code certs} and {@code security}. */
public final class AccessCommands {

  private AccessCommands() {}

  public static CommandTable user() {
    return new CommandTable(
            List.of(
                "flotilla user create billing --publish 'orders-*' --group mailers",
                "flotilla user list"),
            List.of("flotilla acl allow", "flotilla login"))
        .with(
            "create",
            "Creates a user with its permissions, and shows its token.",
            () -> new UserCreateCommand())
        .with(
            "list", "Lists users with their roles, tokens and quotas.", () -> new UserListCommand())
        .with("alter", "Changes the roles or the quota of a user.", () -> new UserAlterCommand())
        .with(
            "token",
            "Creates another token for a user, or deletes one.",
            () -> new UserTokenCommand())
        .with(
            "password",
            "Sets or deletes a user's password for Kafka clients.",
            () -> new UserPasswordCommand())
        .with(
            "import",
            "Creates users with the SCRAM passwords that they have in Kafka.",
            () -> new UserImportCommand())
        .with("lock", "Locks or unlocks a user.", () -> new UserLockCommand())
        .with("delete", "Deletes a user with its tokens and rules.", () -> new UserDeleteCommand());
  }

  public static CommandTable acl() {
    return new CommandTable(
            List.of(
                "flotilla acl allow billing subscribe 'orders-*'",
                "flotilla acl check billing subscribe payroll"),
            List.of("flotilla user create"))
        .with(
            "allow",
            "Adds or removes an allow rule for a user, a role or all users.",
            () -> new AclAllowCommand())
        .with(
            "deny",
            "Adds or removes a deny rule, which overrides allow rules.",
            () -> new AclDenyCommand())
        .with("list", "Lists the allow and deny rules.", () -> new AclListCommand())
        .with(
            "check",
            "Checks whether a user may perform an operation, and shows the deciding rule.",
            () -> new AclCheckCommand());
  }

  public static CommandTable certs() {
    return new CommandTable(
            List.of("flotilla certs init", "flotilla certs ca"),
            List.of("flotilla user create", "flotilla login"))
        .with(
            "init",
            "Creates the cluster file, which enables TLS and token authentication.",
            () -> new CertsInitCommand())
        .with(
            "ca",
            "Prints the CA certificate that clients use to verify the nodes.",
            () -> new CertsCaCommand())
        .with(
            "secret",
            "Puts the cluster file into a Kubernetes Secret, unless the Secret exists.",
            () -> new CertsSecretCommand())
        .with(
            "metrics-token",
            "Prints the token that Prometheus uses to read the metrics of nodes.",
            () -> new CertsMetricsTokenCommand())
        .with(
            "rotate",
            "Replaces the cluster's CA in three steps, while the nodes run.",
            () -> new CertsRotateCommand());
  }

  public static CommandTable security() {
    return new CommandTable(
            List.of("flotilla security status", "flotilla security status --since 5m"),
            List.of("flotilla certs init", "flotilla acl check"))
        .with(
            "status",
            "Shows each node's mode and certificate, and which callers would be rejected.",
            () -> new SecurityStatusCommand());
  }
}
