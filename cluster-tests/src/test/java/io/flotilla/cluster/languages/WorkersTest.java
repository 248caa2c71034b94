package io.flotilla.cluster.languages;

import static io.flotilla.junit.Timeouts.SOON;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.flotilla.client.Event;
import io.flotilla.client.FlotillaClient;
import io.flotilla.client.Producer;
import io.flotilla.cluster.harness.TestCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** The example workers keep running when nodes fail. */
@Tag("campaign")
class WorkersTest {
  private static final int EVENTS_A_NODE = 200;

  @RegisterExtension static final TestCluster cluster = TestCluster.shared();

  private static final List<Project> projects = new ArrayList<>();

  @BeforeAll
  static void install(@TempDir Path folder) throws IOException {
    for (Language language : List.of(Language.PYTHON, Language.NODE, Language.GO)) {
      projects.add(Project.install(language, folder));
    }
  }

  /** One in each language, each with a topic of its own. */
  private static List<Worker> workers(String prefix) throws IOException {
    cluster.awaitReady();
    List<Worker> workers = new ArrayList<>();
    for (Project project : projects) {
      String topic = prefix + "-" + project.language().folderName();
      cluster.createTopic(topic, 3);
      // Go's gRPC takes several addresses only from DNS.
      String server =
          project.language() == Language.GO ? cluster.server(2) : "ipv4:" + cluster.servers();
      workers.add(new Worker(project, server, topic));
    }
    return workers;
  }

  /** The keys and values of the events that it has handled. */
  private static List<String> jobs(Worker worker) throws IOException {
    return worker.handled().stream().map(line -> line.substring(line.indexOf(": ") + 2)).toList();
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
            var unused = producer.publish(worker.topic, Event.of(number, "job"));
          }
          jobs.add(number + " job");
        }
        producer.flush();
        cluster.terminate(node);
        cluster.start(node);
        cluster.awaitReady();
      }
      for (Worker worker : workers) {
        worker.awaitHandled(jobs.size());
        assertThat(jobs(worker)).as(worker.topic).containsExactlyInAnyOrderElementsOf(jobs);
      }
    } finally {
      workers.forEach(Worker::close);
    }
  }

  @Test
  void workersLeaveANodeThatHangs() throws IOException {
    List<Worker> workers = workers("hangs");
    try (FlotillaClient client = FlotillaClient.connect(cluster.servers());
        Producer producer = client.producer()) {
      for (Worker worker : workers) {
        producer.publish(worker.topic, Event.of("1", "job")).join();
        worker.awaitHandled(1);
      }
      cluster.pause(1); // The first server in the list, which the workers use.
      for (Worker worker : workers) {
        producer.publish(worker.topic, Event.of("2", "job")).join();
      }
      for (Worker worker : workers) {
        await() // Newer versions of gRPC take a minute.
            .atMost(SOON)
            .until(() -> jobs(worker).contains("2 job"));
      }
    } finally {
      cluster.resume(1);
      workers.forEach(Worker::close);
    }
  }

  @Test
  void workersSayWhenAllNodesAreDownAndWhenTheyAreBack() throws IOException {
    List<Worker> workers = workers("outage");
    try {
      awaitLastLine(workers, "joined group workers");
      IntStream.rangeClosed(1, cluster.size()).forEach(cluster::kill);
      awaitLastLine(workers, "cannot consume from ");
      IntStream.rangeClosed(1, cluster.size()).forEach(cluster::start);
      cluster.awaitReady();
      awaitLastLine(workers, "joined group workers");
    } finally {
      workers.forEach(Worker::close);
    }
  }

  private static void awaitLastLine(List<Worker> workers, String text) {
    for (Worker worker : workers) {
      await()
          .atMost(SOON)
          .untilAsserted(
              () ->
                  assertThat(worker.log().lines())
                      .filteredOn(line -> line.contains(cluster.server(2)))
                      .last()
                      .asString()
                      .contains(text));
    }
  }
}
