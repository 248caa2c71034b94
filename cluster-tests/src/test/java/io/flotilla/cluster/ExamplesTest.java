package io.flotilla.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.examples.AdminExample;
import io.flotilla.client.examples.GroupExample;
import io.flotilla.client.examples.Orders;
import io.flotilla.client.examples.ParallelExample;
import io.flotilla.client.examples.PublishExample;
import io.flotilla.client.examples.SubscribeExample;
import io.flotilla.cluster.harness.Build;
import io.flotilla.cluster.harness.NodeProcess;
import io.flotilla.cluster.harness.Script;
import io.flotilla.cluster.harness.TestCluster;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The Java client's examples, which the README quotes, work as described. */
@Tag("long")
@Tag("alone") // With two forks, it would start the shared nodes again.
class ExamplesTest {
  private static final String JAVA_EXAMPLES = "client/src/test/java/io/flotilla/client/examples";

  /** The package and comments before the first import. */
  private static final Pattern HEAD = Pattern.compile("\\A(?s:.*?)^(?=import )", Pattern.MULTILINE);

  private static final Duration EXAMPLE_MAX = Duration.ofSeconds(60);
  private static final String JAVA =
      Path.of(System.getProperty("java.home"), "bin", "java").toString();

  @RegisterExtension static final TestCluster cluster = TestCluster.shared();

  @Test
  void examplesCreatePublishAndSubscribe() {
    assertThat(run(AdminExample.class)).contains("orders: 6 partitions", "nodes: 3");
    assertThat(run(PublishExample.class)).contains("orders");
    assertThat(run(SubscribeExample.class)).contains("orders-").contains("next: {");
    assertThat(run(GroupExample.class)).contains("orders-").contains("next: {");
    assertThat(run(ParallelExample.class)).contains("processed");
    assertThat(run(Orders.class)).contains("customer-7: two books");
  }

  /** Each code block that is not shell is an example that the build runs. */
  @Test
  void codeInTheReadmeIsAWholeExample() throws IOException {
    List<String> examples = new ArrayList<>();
    for (String folder : List.of(JAVA_EXAMPLES, "client/examples/node")) {
      try (Stream<Path> files = Files.list(NodeProcess.home().resolve(folder))) {
        for (Path file : files.filter(f -> f.toString().matches(".*\\.(java|mjs)")).toList()) {
          examples.add(HEAD.matcher(Files.readString(file)).replaceFirst(""));
        }
      }
    }
    List<String> blocks =
        Pattern.compile("(?ms)^```(\\w+)\n(.*?)^```$")
            .matcher(readme())
            .results()
            .map(block -> HEAD.matcher(block.group(2)).replaceFirst(""))
            .toList();
    assertThat(blocks).hasSize(2).isSubsetOf(examples);
  }

  @Test
  void readmeNamesTheArtefactThatTheExampleNeeds() throws IOException {
    Matcher named = Pattern.compile("`([\\w.]+):([\\w-]+):([\\w.-]+)`").matcher(readme());
    assertThat(named.find()).isTrue();
    String pom = Files.readString(NodeProcess.home().resolve("client/pom.xml"));
    assertThat(pom)
        .contains(
            "<groupId>" + named.group(1) + "</groupId>",
            "<artifactId>" + named.group(2) + "</artifactId>",
            "<version>" + named.group(3) + "</version>");
  }

  private static String readme() throws IOException {
    return Files.readString(NodeProcess.home().resolve("README.md"));
  }

  private static String run(Class<?> example) {
    Path examples = NodeProcess.home().resolve("client/target/test-classes");
    List<String> command = new ArrayList<>(List.of(JAVA, "-XX:TieredStopAtLevel=1"));
    command.addAll(Build.cacheFlags()); // The cache has the client's classes, too.
    command.addAll(List.of("-cp", Build.classPath() + File.pathSeparator + examples));
    command.addAll(List.of(example.getName(), cluster.servers()));
    Script.Result result =
        Script.in(NodeProcess.home()).run(EXAMPLE_MAX, command.toArray(String[]::new));
    assertThat(result.exitCode()).as(result.output()).isZero();
    return result.output();
  }
}
