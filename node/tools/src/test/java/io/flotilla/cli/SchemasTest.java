package io.flotilla.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.reflect.TypeToken;
import io.flotilla.cli.command.Action;
import io.flotilla.cli.output.Schema;
import java.io.IOException;
import java.lang.reflect.Type;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import picocli.CommandLine;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * The output for programs stays compatible. The schema of every command is kept in a file, and
 * fields are only ever added. {@code -Dflotilla.schemas.renew=true} rewrites the files, but fails
 * if an existing field is missing.
 */
final class SchemasTest {

  private static final Path KEPT = Path.of("src/test/resources/schemas");
  private static final JsonMapper JSON = JsonMapper.shared();

  @ParameterizedTest
  @MethodSource("io.flotilla.cli.AllCommandsTest#actions")
  void outputFieldsAreOnlyAdded(CommandLine command) throws IOException {
    String name = command.getCommandSpec().qualifiedName();
    JsonNode now = schema(command);
    Path file = KEPT.resolve(name.replace("flotilla ", "").replace(' ', '-') + ".json");
    if (Boolean.getBoolean("flotilla.schemas.renew")) {
      Files.createDirectories(KEPT);
      if (Files.exists(file)) {
        requireAll(name, JSON.readTree(file.toFile()), now);
      }
      Files.writeString(file, JSON.writerWithDefaultPrettyPrinter().writeValueAsString(now) + "\n");
    }
    assertThat(file).as("the kept schema: renew it with -Dflotilla.schemas.renew=true").exists();
    JsonNode kept = JSON.readTree(file.toFile());
    requireAll(name, kept, now);
    assertThat(now).as(name + ": keep it, with -Dflotilla.schemas.renew=true").isEqualTo(kept);
  }

  /** Checks that every stored field still exists, with the same type. */
  private static void requireAll(String at, JsonNode kept, JsonNode now) {
    assertThat(now.path("type")).as(at + ": type").isEqualTo(kept.path("type"));
    if (kept.has("items")) {
      requireAll(at + "[]", kept.get("items"), now.path("items"));
    }
    kept.path("properties")
        .properties()
        .forEach(field -> {
          JsonNode found = now.path("properties").path(field.getKey());
          assertThat(found.isMissingNode()).as(at + " lost " + field.getKey()).isFalse();
          requireAll(at + "." + field.getKey(), field.getValue(), found);
        });
  }

  private static JsonNode schema(CommandLine command) {
    Type output =
        TypeToken.of(command.getCommandSpec().userObject().getClass())
            .resolveType(Action.class.getTypeParameters()[0])
            .getType();
    return JSON.valueToTree(Schema.of(output));
  }
}
