package io.flotilla.cli.command;

import io.flotilla.cli.error.CliException;
import io.flotilla.cli.error.ExitCode;
import io.flotilla.cli.error.Failures;
import io.flotilla.cli.error.Failures.Asked;
import io.flotilla.cli.output.Printer;
import io.flotilla.cli.settings.Logins;
import io.flotilla.client.Admin;
import io.flotilla.client.FlotillaClient;
import io.flotilla.client.FlotillaClientException;
import io.flotilla.client.GroupDescription;
import io.flotilla.client.TopicDescription;
import io.flotilla.proto.types.v1.ErrorReason;
import io.flotilla.text.DisplayFormat;
import io.flotilla.text.Similar;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ArgGroup;

/**
 * A command that calls a cluster. It connects, and converts client exceptions into errors that name
 * the request and the server. Confined to the main thread.
 */
public abstract class ClusterAction<O> extends Action<O> {

  /** Short, so that a user learns quickly that no server is reachable. */
  private static final Duration CONNECT_TIMEOUT = Duration.ofMillis(500);

  @ArgGroup(validate = false, heading = "%nConnection:%n", order = 90)
  ServerOptions connection = new ServerOptions();

  /** The action, as it follows "cannot" in an error message. */
  protected abstract String intent();

  /** The topic that the command is about; empty if none. */
  protected String topic() {
    return "";
  }

  /** The consumer group that the command is about; empty if none. */
  protected String group() {
    return "";
  }

  protected abstract ExitCode run(FlotillaClient client, Printer printer) throws Exception;

  @Override
  protected final ExitCode run(Printer printer) throws Exception {
    String servers = connection.servers(environment());
    long started = System.nanoTime();
    String meant = null;
    try (FlotillaClient client = connect(servers, printer)) {
      try {
        return run(client, printer);
      } catch (FlotillaClientException failure) {
        meant = meant(client.admin(), failure);
        throw failure;
      }
    } catch (FlotillaClientException failure) {
      Duration waited = Duration.ofNanos(System.nanoTime() - started);
      CliException report =
          Failures.of(new Asked("cannot " + intent(), topic(), group()), servers, waited, failure);
      if (meant != null) {
        report = new CliException(report.report().suggesting(meant));
      }
      report.initCause(failure);
      throw report;
    }
  }

  /**
   * An existing name that is similar to that of a missing topic or group; null if there is none.
   */
  private @Nullable String meant(Admin admin, FlotillaClientException failure) {
    try {
      if (failure.reason() == ErrorReason.ERROR_REASON_TOPIC_NOT_FOUND) {
        return Similar.to(
            topic(), admin.listTopics().stream().map(TopicDescription::name).toList());
      }
      if (failure.reason() == ErrorReason.ERROR_REASON_GROUP_NOT_FOUND) {
        return Similar.to(
            group(), admin.listGroups().stream().map(GroupDescription::name).toList());
      }
    } catch (FlotillaClientException e) {
      failure.addSuppressed(e);
    }
    return null;
  }

  /** A usage error that names the {@link #intent}. */
  protected final CliException cannot(String because, String hint) {
    return CliException.usage("cannot " + intent(), because, hint);
  }

  /** The arguments with which another user can log in to the same cluster. */
  protected final String login(Printer printer) {
    String servers = connection.servers(environment());
    Logins.Login own = new Logins(printer.terminal().environment()).find(servers);
    return DisplayFormat.shellWord(servers.split(",", 2)[0])
        + (own == null ? "" : " --ca " + own.fingerprint());
  }

  /** How long a call may take. */
  protected final Duration timeout() {
    return connection.timeout(environment(), defaultTimeout());
  }

  /** The default timeout of a command whose calls may take long; null: the usual one. */
  protected @Nullable Duration defaultTimeout() {
    return null;
  }

  /** A client builder with this user's credentials. */
  protected FlotillaClient.Builder client(String servers, Printer printer) {
    return new Logins(printer.terminal().environment()).client(servers);
  }

  private FlotillaClient connect(String servers, Printer printer) {
    LibraryLogs.turnOff();
    try {
      return client(servers, printer)
          .clientName("flotilla-cli")
          .requestTimeout(timeout())
          .connectTimeout(CONNECT_TIMEOUT)
          .onSkipped(what -> printer.note("warning: " + what))
          .build();
    } catch (IllegalArgumentException e) {
      throw CliException.usage(
          "cannot use --server \"" + servers + "\"",
          String.valueOf(e.getMessage()),
          "give HOST:PORT, or several with commas between: -s localhost:9095");
    }
  }
}
