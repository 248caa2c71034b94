package io.flotilla.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The scripts that users run avoid what macOS lacks: bash 4, and options of GNU tools. */
final class PortableScriptsTest {
  private static final Pattern MISSING =
      Pattern.compile(
          "mapfile|readarray|coproc|(declare|local) -[Agn]|wait -n|\\[\\[ -v|\\|&|&>>|;;&"
              + "|(,,|\\^\\^|@Q|\\[-1])}|realpath -|(date|touch) --date|sed -i |stat -c|grep -P");

  @ParameterizedTest
  @ValueSource(
      strings = {
        "flotilla",
        "node/tools/src/console/build",
        "docker/build.sh",
        "node/src/dist/copied",
        "node/src/dist/stage",
        "proto/package",
        "client/examples/ruby/build"
      })
  void aScriptUsesNothingThatIsKnownToBeMissing(String script) throws IOException {
    assertThat(Files.readAllLines(Path.of("..", script))).noneMatch(MISSING.asPredicate());
  }

  @Test
  void theChartsAliasDoesNotReadTheInputOfALoop() {
    assertThat(Path.of("../helm/flotilla/templates/NOTES.txt"))
        .content()
        .contains("alias flotilla=")
        .doesNotContain("exec -i");
  }
}
