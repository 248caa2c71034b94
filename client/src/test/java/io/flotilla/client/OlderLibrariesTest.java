package io.flotilla.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.toy.ToyCluster;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Runs the client with older libraries than ours, as an application's framework may bring them:
 * protobuf-java and gRPC of late 2024. Newer versions guarantee that they run older generated code.
 */
@Timeout(60)
class OlderLibrariesTest {

  private static final Path OLDEST = Path.of("target", "oldest");

  /** The application. */
  static final class Application {
    private Application() {}

    public static void main(String[] args) {
      try (FlotillaClient client = FlotillaClient.connect(args[0])) {
        try (Producer producer = client.producer()) {
          producer.publish("t", Event.of("k", "published").withHeader("h", "x")).join();
        }
        GroupOptions options =
            GroupOptions.builder().group("g").topics("t").from(StartPosition.earliest()).build();
        try (GroupConsumer consumer = client.join(options)) {
          consumer.poll(Duration.ofSeconds(30)).forEach(event -> say("got " + event.valueText()));
          consumer.commit();
        }
        say(client.admin().listTopics().toString());
      }
    }

    @SuppressWarnings("SystemOut")
    private static void say(Object what) {
      System.out.println(what);
    }
  }

  @Test
  void theClientWorksWithTheLibrariesThatFrameworksBring() throws Exception {
    try (ToyCluster cluster = new ToyCluster(1)) {
      cluster.create("t", 1);
      Process application =
          new ProcessBuilder(
                  Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                  "-XX:TieredStopAtLevel=1",
                  "-cp",
                  classpath(),
                  Application.class.getName(),
                  cluster.servers())
              .redirectErrorStream(true)
              .start();
      String said = new String(application.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
      assertThat(application.waitFor()).as(said).isZero();
      assertThat(said).contains("got published").contains("name=t");
      assertThat(cluster.committed("g", "t", 0)).isEqualTo(1);
    }
  }

  /** This test's class path, with the oldest libraries instead of ours. */
  private static String classpath() throws IOException {
    try (Stream<Path> oldest = Files.list(OLDEST)) {
      Stream<String> ours =
          Stream.of(System.getProperty("java.class.path").split(File.pathSeparator))
              .filter(entry -> !entry.matches(".*/(protobuf-java|grpc-)[^/]*\\.jar"));
      return Stream.concat(oldest.map(Path::toString), ours)
          .collect(Collectors.joining(File.pathSeparator));
    }
  }
}
