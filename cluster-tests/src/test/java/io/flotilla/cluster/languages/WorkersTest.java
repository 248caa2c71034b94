package io.flotilla.cluster.languages;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.flotilla.client.Event;
import io.flotilla.client.FlotillaClient;
import io.flotilla.client.Producer;
import io.flotilla.cluster.harness.TestCluster;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** The example workers keep running when nodes fail. */
@Tag("campaign")
class WorkersTest {
  private static final int EVENTS_A_NODE = 200;
  private static final Duration SOON = Duration.ofSeconds(60);

  @RegisterExtension static final TestCluster cluster = TestCluster.shared();

  @TempDir Path out;

  /** A worker that runs, and what it prints. */
  private record Worker(String topic, File said, Process process) {

    /** The jobs that it has handled. */
    List<String> handled() throws IOException {
      return Files.readAllLines(said.toPath()).stream()
          .filter(line -> line.startsWith(topic))
          .map(line -> line.substring(topic.length() + 2))
          .toList();
    }
  }

  /** One in each language, each with a topic of its own. */
  private List<Worker> workers(String topic) throws IOException {
    for (Language each : List.of(Language.PYTHON, Language.NODE)) {
      each.assumeTools();
      each.build(out.resolve(each.folderName()));
    }
    cluster.awaitReady();
    return List.of(
        start(Language.PYTHON, "/usr/bin/python3 worker.py", topic + "-python"),
        start(Language.NODE, "node --import tsx worker.ts", topic + "-node"));
  }

  @Test
  void eachEventIsHandledOnceThoughEveryNodeIsRestarted() throws IOException {
    List<Worker> workers = workers("work");
    List<String> jobs = new ArrayList<>();
    try (FlotillaClient client = FlotillaClient.connect(cluster.servers());
        Producer producer = client.producer()) {
      for (int node = 1; node <= cluster.size(); node++) {
        for (int i = 0; i < EVENTS_A_NODE; i++) {
          String number = String.valueOf(jobs.size());
          for (Worker worker : workers) {
            var unused = producer.publish(worker.topic(), Event.of(number, "job"));
          }
          jobs.add(number + " job");
        }
        producer.flush();
        cluster.terminate(node);
        cluster.start(node);
        cluster.awaitReady();
      }
      for (Worker worker : workers) {
        await().atMost(SOON).until(() -> worker.handled().size() >= jobs.size());
      }
    } finally {
      workers.forEach(worker -> worker.process().destroy());
    }
    for (Worker worker : workers) {
      assertThat(worker.handled()).as(worker.topic()).containsExactlyInAnyOrderElementsOf(jobs);
    }
  }

  @Test
  void workersLeaveANodeThatHangs() throws IOException {
    List<Worker> workers = workers("hangs");
    try (FlotillaClient client = FlotillaClient.connect(cluster.servers());
        Producer producer = client.producer()) {
      for (Worker worker : workers) {
        producer.publish(worker.topic(), Event.of("1", "job")).join();
        await().atMost(SOON).until(() -> worker.handled().size() == 1);
      }
      cluster.pause(1); // The first server in the list, which the workers use.
      for (Worker worker : workers) {
        producer.publish(worker.topic(), Event.of("2", "job")).join();
      }
      for (Worker worker : workers) {
        await() // Newer versions of gRPC take a minute.
            .atMost(SOON.multipliedBy(3))
            .until(() -> worker.handled().contains("2 job"));
      }
    } finally {
      cluster.resume(1);
      workers.forEach(worker -> worker.process().destroy());
    }
  }

  @Test
  void workersSayWhenAllNodesAreDownAndWhenTheyAreBack() throws IOException {
    List<Worker> workers = workers("outage");
    try {
      awaitLastLine(workers, "joined group workers");
      IntStream.rangeClosed(1, cluster.size()).forEach(cluster::kill);
      awaitLastLine(workers, "cannot consume from ipv4:" + cluster.servers());
      IntStream.rangeClosed(1, cluster.size()).forEach(cluster::start);
      cluster.awaitReady();
      awaitLastLine(workers, "joined group workers");
    } finally {
      workers.forEach(worker -> worker.process().destroy());
    }
  }

  private static void awaitLastLine(List<Worker> workers, String text) {
    for (Worker worker : workers) {
      await()
          .atMost(SOON)
          .untilAsserted(
              () ->
                  assertThat(Files.readAllLines(worker.said().toPath()))
                      .filteredOn(line -> line.contains(cluster.servers()))
                      .last()
                      .asString()
                      .contains(text));
    }
  }

  private Worker start(Language language, String command, String topic) throws IOException {
    cluster.createTopic(topic, 3);
    String line = "exec %s ipv4:%s %s workers".formatted(command, cluster.servers(), topic);
    ProcessBuilder worker =
        new ProcessBuilder("sh", "-c", line).directory(language.folder().toFile());
    worker.environment().put("PYTHONPATH", out.resolve(language.folderName()).toString());
    File said = out.resolve(topic).toFile();
    return new Worker(topic, said, worker.redirectErrorStream(true).redirectOutput(said).start());
  }
}
