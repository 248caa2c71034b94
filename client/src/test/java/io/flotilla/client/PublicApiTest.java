package io.flotilla.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.reflect.Executable;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.lang.reflect.Type;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The public API names no type that the package's comment leaves free to change. */
class PublicApiTest {

  private static final Pattern TYPE = Pattern.compile("\\b([a-z]\\w*\\.)+[A-Z]\\w*");

  @Test
  void signaturesUseOnlyTheJdkThisPackageAndThePublicProtocol() throws Exception {
    List<String> signatures = new ArrayList<>();
    try (Stream<Path> files = Files.list(Path.of("target/classes/io/flotilla/client"))) {
      for (Path file : files.filter(each -> each.toString().endsWith(".class")).toList()) {
        String name = file.getFileName().toString().replace(".class", "");
        Class<?> type = Class.forName("io.flotilla.client." + name);
        if (Modifier.isPublic(type.getModifiers())) {
          Stream.of(type.getMethods()).map(Executable::toGenericString).forEach(signatures::add);
          Stream.of(type.getConstructors())
              .map(Executable::toGenericString)
              .forEach(signatures::add);
          Stream.of(type.getFields()).map(Field::toGenericString).forEach(signatures::add);
          Stream.of(type.getGenericInterfaces()).map(Type::getTypeName).forEach(signatures::add);
        }
      }
    }
    assertThat(TYPE.matcher(String.join(" ", signatures)).results().map(MatchResult::group))
        .filteredOn(type -> !type.matches("javax?\\..*|io\\.flotilla\\.client\\.\\w+"))
        .isNotEmpty()
        .allMatch(type -> type.matches("io\\.flotilla\\.proto\\.(types\\.)?v1\\.\\w+"));
  }
}
