package io.flotilla.cluster;

import static io.flotilla.junit.Timeouts.SOON;
import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.ca.ClusterFile;
import io.flotilla.cluster.HelpExample.Kind;
import io.flotilla.cluster.harness.SecuredNode;
import io.flotilla.cluster.harness.Typed;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.json.JsonMapper;

/** Runs the help's examples about users, rules and logins, on a node that requires a token. */
@Tag("long")
class SecuredExamplesTest extends ExampleShell {

  @Test
  void usersAreCreatedGetRulesAndLogIn() throws IOException {
    List<HelpExample> examples = new ArrayList<>(examples(Kind.SECURED));
    assertThat(examples).hasSizeGreaterThan(20);
    // The cluster file is created before it is read. A logged-in user cannot create users.
    List<String> order =
        List.of("certs init", "certs", "security", "user", "acl", "node", "login", "logout");
    examples.sort(Comparator.comparingInt(each -> order.indexOf(each.first(order))));
    SecuredNode node = SecuredNode.start(Files.createDirectory(settings()), environment());
    typed.add(node.process());
    servers = node.server();
    String ca = ClusterFile.read(node.clusterFile()).fingerprint();
    Path etc = Files.createDirectory(folder.resolve("etc"));
    Path password = Files.writeString(folder.resolve("password.txt"), "a long password");
    String keys = "salt=%s,stored_key=%<s,server_key=%<s".formatted("A".repeat(43) + "=");
    Path dump =
        Files.writeString(
            folder.resolve("metadata.txt"),
            "Configs for user-principal 'moved' are SCRAM-SHA-256=" + keys + ",iterations=4096");
    String token = "";
    for (HelpExample example : examples) {
      String first = example.words().get(0);
      if (first.equals("certs")) {
        if (example.words().contains("rotate")) { // Needs the cluster file of a running cluster.
          for (Path place : List.of(folder, etc)) {
            Files.copy(
                node.clusterFile(),
                place.resolve(ClusterFile.NAME),
                StandardCopyOption.REPLACE_EXISTING);
          }
        }
        Typed certs = type(example.with("/etc/flotilla", etc.toString()).text());
        assertThat(certs.awaitEnd(SOON)).as(certs.said()).isZero();
        continue;
      }
      if (!first.startsWith("log")) {
        flotilla("user", "delete", "billing", "--yes"); // Fails if it does not exist.
        if (!example.text().contains("user create billing")) {
          Run created = flotilla("user", "create", "billing", "--publish", "orders*", "-o", "json");
          token = JsonMapper.shared().readTree(created.out()).path("token").asString();
        }
      }
      if (example.words().contains("import")) {
        flotilla("user", "delete", "moved", "--yes"); // Fails if it does not exist.
      }
      HelpExample placed =
          example
              .with("localhost:9105", servers)
              .with("password.txt", password.toString())
              .with("metadata.txt", dump.toString())
              .with("flt_...", token)
              .with("sha256:...", ca)
              .with("0123456789", token.isEmpty() ? "" : token.substring(4, 14));
      Run run =
          run(
              placed.inputOr(first.equals("login") ? "yes\n" + token : "billing\n"),
              placed.words());
      assertThat(run.exitCode())
          .as("%s: %s", example.text(), run.err())
          .isIn(0, example.words().contains("check") ? NO : 0);
    }
  }
}
