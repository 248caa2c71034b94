package io.flotilla.cli.error;

import io.flotilla.cli.output.Text;
import io.flotilla.client.FlotillaClientException;
import io.flotilla.client.ServerAttempt;
import io.flotilla.client.ServerAttempt.Reached;
import io.flotilla.proto.types.v1.ErrorReason;
import io.flotilla.proto.types.v1.ErrorSpec;
import io.flotilla.retry.ErrorCatalogue;
import io.flotilla.text.DisplayFormat;
import java.time.Duration;
import java.util.List;
import java.util.regex.Matcher;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Converts a client exception into an error report: how far the connection got, the cause, and the
 * fix. Stateless.
 */
public final class Failures {

  /**
   * The request that failed.
   *
   * @param what such as {@code cannot describe topic "orders"}
   * @param topic the topic of the request; empty: none
   * @param group the consumer group of the request; empty: none
   */
  public record Asked(String what, String topic, String group) {

    /** Replaces the catalogue's placeholder NAME with the name of the topic or group. */
    String named(String remedy) {
      String named =
          group.isEmpty()
              ? remedy
              : remedy.replaceAll(
                  "\\b(group [\\w-]+) NAME\\b",
                  "$1 " + Matcher.quoteReplacement(DisplayFormat.shellWord(group)));
      return topic.isEmpty()
          ? named
          : named.replaceAll("\\bNAME\\b", Matcher.quoteReplacement(topic));
    }
  }

  private Failures() {}

  /**
   * Builds the exception with the report.
   *
   * @param asked the request that failed
   * @param servers the servers that the command was given
   * @param waited how long it tried
   */
  public static CliException of(
      Asked asked, String servers, Duration waited, FlotillaClientException failure) {
    ErrorReason reason = failure.reason();
    String where = where(servers, waited, failure);
    String message = asked.what() + ": " + failure.getMessage();
    if (reason != null && reason != ErrorReason.ERROR_REASON_UNSPECIFIED) {
      ErrorSpec spec = ErrorCatalogue.spec(reason);
      return new CliException(
          new ErrorReport(
              ErrorCatalogue.nameOf(reason),
              ExitCode.of(reason).number(),
              message,
              where,
              spec.getBecause() + metadata(failure),
              asked.named(spec.getRemedy()),
              "errors.proto, " + reason.name()));
    }
    return new CliException(withoutReason(asked.what(), message, where, failure));
  }

  /** A rejection by the cluster, with a command's own explanation instead of the catalogue's. */
  public static CliException advised(
      ErrorReason reason, String message, String because, String hint) {
    return new CliException(
        new ErrorReport(
            ErrorCatalogue.nameOf(reason),
            ExitCode.of(reason).number(),
            message,
            null,
            because,
            hint,
            null));
  }

  /**
   * Reports an error without a Flotilla reason: a connection error, or a server that is no node.
   */
  private static ErrorReport withoutReason(
      String asked, String message, String where, FlotillaClientException failure) {
    String code = failure.code();
    if (code.equals("UNAUTHENTICATED") || code.equals("PERMISSION_DENIED")) {
      return new ErrorReport(
          code,
          ExitCode.FORBIDDEN.number(),
          message,
          where,
          "the server does not allow this with your credentials",
          "ask for the permission, or use other credentials",
          null);
    }
    return switch (failure.kind()) {
      case UNREACHABLE, RETRY -> unreachable(asked, where, failure);
      case OUTCOME_UNKNOWN ->
          new ErrorReport(
              code,
              ExitCode.UNKNOWN_OUTCOME.number(),
              message,
              where,
              "no answer came back: it may or may not have happened",
              "check before you retry: flotilla cluster describe",
              null);
      case REFUSED, DATA_LOSS ->
          new ErrorReport(
              code,
              ExitCode.NO.number(),
              message,
              where,
              "the server refused without a Flotilla error reason",
              "check that this is the client port of a Flotilla node, of a compatible version",
              null);
    };
  }

  private static ErrorReport unreachable(
      String asked, String where, FlotillaClientException failure) {
    if (failure.attempts().isEmpty()) {
      return new ErrorReport(
          "UNREACHABLE",
          ExitCode.UNREACHABLE.number(),
          asked + ": the cluster did not do it in time",
          where,
          failure.getMessage(),
          "see what is wrong: flotilla doctor; or increase --timeout",
          null);
    }
    Reached furthest =
        failure.attempts().stream()
            .map(ServerAttempt::reached)
            .max(Enum::compareTo)
            .orElse(Reached.NOTHING);
    String problem =
        failure.attempts().stream()
            .map(Failures::problem)
            .distinct()
            .collect(Collectors.joining("; "));
    return new ErrorReport(
        "UNREACHABLE",
        ExitCode.UNREACHABLE.number(),
        asked + ": no server could be reached",
        where,
        problem,
        problem.contains("certificate is not trusted")
            ? "check that this is the right cluster, and its name; if it has a new CA: flotilla"
                + " login HOST:PORT"
            : remedy(furthest),
        null);
  }

  /** Rewords the most common transport errors. */
  private static String problem(ServerAttempt attempt) {
    if (attempt.problem().contains("frame was not SETTINGS")) {
      return attempt.server() + " does not speak gRPC: a node's console has a port of its own";
    }
    return attempt.problem().contains("Connection refused")
        ? "nothing listens at " + attempt.server() + " (connection refused)"
        : attempt.problem();
  }

  private static String remedy(Reached furthest) {
    return switch (furthest) {
      case NOTHING -> "correct --server (or FLOTILLA_SERVER), or check DNS";
      case NAME_RESOLVED ->
          "start a cluster: flotilla up; or name a running node: --server HOST:PORT";
      case CONNECTED, GRPC_ANSWERED ->
          "check that this is the client port of a node, and look at the node's log";
    };
  }

  private static String where(String servers, Duration waited, FlotillaClientException failure) {
    String asked =
        failure.attempts().isEmpty()
            ? servers + connectionSteps(failure.reason())
            : failure.attempts().stream()
                .map(attempt -> attempt.server() + " (" + connectionSteps(attempt.reached()) + ")")
                .collect(Collectors.joining(", "));
    return asked + " for " + Text.duration(waited);
  }

  private static String connectionSteps(@Nullable ErrorReason reason) {
    return reason == null ? "" : " (" + connectionSteps(Reached.GRPC_ANSWERED) + ")";
  }

  /** Describes how far the connection got. */
  static String connectionSteps(Reached reached) {
    return switch (reached) {
      case NOTHING -> "name not resolved";
      case NAME_RESOLVED -> "name resolved, not connected";
      case CONNECTED -> "connected, no gRPC answer";
      case GRPC_ANSWERED -> "connected, gRPC ok";
    };
  }

  private static String metadata(FlotillaClientException failure) {
    List<String> facts =
        failure.metadata().entrySet().stream()
            .filter(entry -> !entry.getValue().isEmpty())
            .map(entry -> entry.getKey() + "=" + entry.getValue())
            .sorted()
            .toList();
    return facts.isEmpty() ? "" : " (" + String.join(", ", facts) + ")";
  }
}
