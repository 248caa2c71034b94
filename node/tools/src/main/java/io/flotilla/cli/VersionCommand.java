package io.flotilla.cli;

import io.flotilla.cli.command.Action;
import io.flotilla.cli.command.Examples;
import io.flotilla.cli.error.ExitCode;
import io.flotilla.cli.output.Printer;
import java.io.IOException;
import java.io.InputStream;
import java.util.Properties;

/** {@code flotilla version}. */
@Examples(
    value = {"flotilla version", "flotilla version -o json"},
    seeAlso = {"flotilla cluster describe"})
final class VersionCommand extends Action<VersionCommand.Output> {

  private static final String BUILD = "/META-INF/maven/io.flotilla/flotilla-tools/pom.properties";

  record Output(String version, String java, String platform) {}

  @Override
  protected ExitCode run(Printer printer) throws IOException {
    String version = version();
    String java = Runtime.version().toString();
    String platform = System.getProperty("os.name") + " " + System.getProperty("os.arch");
    printer.one(
        new Output(version, java, platform),
        "flotilla " + version + " (Java " + java + ", " + platform + ")");
    return ExitCode.DONE;
  }

  private static String version() throws IOException {
    try (InputStream build = VersionCommand.class.getResourceAsStream(BUILD)) {
      if (build == null) {
        return "development";
      }
      Properties properties = new Properties();
      properties.load(build);
      return properties.getProperty("version", "development");
    }
  }
}
