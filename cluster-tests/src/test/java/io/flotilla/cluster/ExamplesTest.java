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
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The Java client's examples, which the manual quotes, work as described. */
@Tag("long")
@Tag("alone") // With two forks, it would start the shared nodes again.
class ExamplesTest {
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

  @Test
  void theManualNamesTheArtefactThatTheExampleNeeds() throws IOException {
    Matcher named =
        Pattern.compile("<groupId>(.+)<.*\\s+<artifactId>(.+)<.*\\s+<version>(.+)<")
            .matcher(Files.readString(NodeProcess.home().resolve("docs/coding/java.md")));
    assertThat(named.find()).isTrue();
    String pom = Files.readString(NodeProcess.home().resolve("client/pom.xml"));
    assertThat(pom)
        .contains(
            "<groupId>" + named.group(1) + "</groupId>",
            "<artifactId>" + named.group(2) + "</artifactId>",
            "<version>" + named.group(3) + "</version>");
  }

  private static String run(Class<?> example) {
    Path examples = NodeProcess.home().resolve("client/target/test-classes");
    List<String> command = new ArrayList<>(List.of(JAVA, "-XX:TieredStopAtLevel=1"));
    command.addAll(Build.cacheFlags()); // The cache has the client's classes, too.
    command.addAll(List.of("-cp", Build.classPath() + File.pathSeparator + examples));
    command.addAll(List.of(example.getName(), cluster.servers()));
    return Script.in(NodeProcess.home())
        .run(EXAMPLE_MAX, command.toArray(String[]::new))
        .succeeded()
        .output();
  }
}
