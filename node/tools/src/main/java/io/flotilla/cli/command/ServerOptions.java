package io.flotilla.cli.command;

import io.flotilla.cli.error.CliException;
import io.flotilla.cli.settings.Setting;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.TypeConversionException;

/** The options of every command that talks to a cluster. Filled by the parser, then only read. */
public final class ServerOptions {

  /** A name, an IPv4 address, or an IPv6 address in brackets; then the port. */
  private static final Pattern FORM =
      Pattern.compile("([^\\s:\\[\\]]+|\\[[0-9a-fA-F:.]+]):\\d{1,5}");

  @Option(
      names = {"-s", "--server"},
      paramLabel = "HOST:PORT",
      description =
          "Any node, or several separated by commas. Default: the environment variable"
              + " FLOTILLA_SERVER, or localhost:9095.")
  @Nullable String server;

  @Option(
      names = "--timeout",
      paramLabel = "DURATION",
      description =
          "How long to keep trying, such as 500ms, 10s, 1m. Default: FLOTILLA_TIMEOUT, or 10s;"
              + " longer for commands that may wait for the backup.")
  @Nullable Duration timeout;

  /** The servers from the flag, the environment or the default, in that order. */
  String servers(Map<String, String> environment) {
    if (server != null) {
      return checked(server, "--server");
    }
    return checked(Setting.SERVER.in(environment), Setting.SERVER.variable());
  }

  /**
   * The timeout, with the same precedence.
   *
   * @param own the command's own default; null: the usual one
   */
  Duration timeout(Map<String, String> environment, @Nullable Duration own) {
    if (timeout != null) {
      return timeout;
    }
    if (own != null && environment.getOrDefault(Setting.TIMEOUT.variable(), "").isEmpty()) {
      return own;
    }
    try {
      return new DurationConverter().convert(Setting.TIMEOUT.in(environment));
    } catch (TypeConversionException e) {
      throw CliException.usage(
          "cannot use the timeout of " + Setting.TIMEOUT.variable(),
          String.valueOf(e.getMessage()),
          "correct it, or override it with --timeout");
    }
  }

  /**
   * Validates the servers; an error names their source. Ignores surrounding whitespace, such as the
   * final line feed of a mounted file or secret.
   */
  public static String checked(String servers, String origin) {
    List<String> each = Stream.of(servers.split(",", -1)).map(String::strip).toList();
    for (String server : each) {
      if (!FORM.matcher(server).matches()) {
        throw CliException.usage(
            "cannot use " + origin + " \"" + servers + "\"",
            "\"" + server + "\" is not HOST:PORT",
            "for example: -s localhost:9095, or several with commas between");
      }
    }
    return String.join(",", each);
  }
}
