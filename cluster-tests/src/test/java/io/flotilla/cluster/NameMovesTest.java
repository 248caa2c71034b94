package io.flotilla.cluster;

import static io.flotilla.junit.Timeouts.SOON;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.flotilla.cluster.harness.Await;
import io.flotilla.cluster.harness.TestCluster;
import io.flotilla.proto.types.v1.Event;
import io.flotilla.proto.v1.PublishRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * A node's host name does not resolve for a while and then has a new address, as for a recreated
 * pod. The other nodes find it without a restart. Each node uses a hosts file instead of DNS.
 */
@Tag("campaign")
class NameMovesTest {
  private static final String NAME = "three.test";

  @RegisterExtension
  static final TestCluster cluster =
      TestCluster.of(3).withJava(List.of("-Djdk.net.hosts.file=hosts"));

  @Test
  void aHostNameThatReturnsWithANewAddressIsResolvedAgain() throws IOException {
    cluster.createTopic("orders", 1);
    cluster.killAll();
    resolve("127.0.0.2 " + NAME);
    for (int node = 1; node <= 3; node++) {
      Path config = cluster.node(node).config();
      String listens = node == 3 ? "grpc.host: %s\nraft.host: %s\n".formatted(NAME, NAME) : "";
      Files.writeString(
          config, Files.readString(config).replace("3@127.0.0.1", "3@" + NAME) + listens);
      cluster.start(node);
    }
    publish();
    cluster.awaitCaughtUp();

    cluster.kill(3);
    resolve("");
    cluster.start(3);
    Await.until( // It logs this every 10 s; addresses are cached for 5 s.
        "node 3 has said twice that it waits for its name",
        SOON,
        () ->
            Files.readAllLines(cluster.node(3).log()).stream()
                    .filter(line -> line.contains("waiting until the listen address"))
                    .count()
                >= 2);
    publish();
    resolve("127.0.0.3 " + NAME);

    long begun = System.nanoTime();
    cluster.awaitCaughtUp();
    assertThat(Duration.ofNanos(System.nanoTime() - begun)).isLessThan(Duration.ofSeconds(30));
    cluster.kill(2); // From now on nothing works without node 3.
    publish();
    cluster.awaitMetadataLeader();
  }

  private static void resolve(String line) throws IOException {
    for (int node = 1; node <= 3; node++) {
      Files.writeString(cluster.node(node).folder().resolve("hosts"), line + "\n");
    }
  }

  private static void publish() {
    Event event = Event.newBuilder().setValue(ByteString.copyFromUtf8("paid")).build();
    var request = PublishRequest.newBuilder().setTopic("orders").addEvents(event).build();
    Await.until(
        "an event is taken",
        SOON,
        () -> cluster.wire(1).producer().publish(request).getPositionsCount() == 1);
  }
}
