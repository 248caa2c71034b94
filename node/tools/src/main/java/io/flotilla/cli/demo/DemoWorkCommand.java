package io.flotilla.cli.demo;

import io.flotilla.cli.command.Examples;
import io.flotilla.cli.local.Await;
import io.flotilla.client.Event;
import io.flotilla.client.Leader;
import io.flotilla.client.NewTopic;
import io.flotilla.client.Producer;
import io.flotilla.client.ReceivedEvent;
import io.flotilla.client.StartPosition;
import io.flotilla.client.SubscribeOptions;
import io.flotilla.client.Subscriber;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;

/**
 * {@code flotilla demo work}: three workers send notifications, of which one always fails. A worker
 * and a leader are killed. The result is judged by what the workers' commands wrote down.
 */
@Examples(
    value = {"flotilla demo work", "flotilla demo work -o json"},
    seeAlso = {"flotilla work", "flotilla demo"})
final class DemoWorkCommand extends DemoAction<WorkDemoOutput> {

  static final List<String> USERS = List.of("Emma", "Bruno", "Chloe", "Dario", "Elif", "Farid");
  static final int EACH = 12;
  static final String BAD_USER = "Chloe";
  static final int BAD_NUMBER = 2;

  private static final int TOTAL = USERS.size() * EACH;
  private static final Duration STEP_LIMIT = Duration.ofSeconds(90);

  private int printedFailures;

  @Override
  WorkDemoOutput steps(DemoCluster demo) throws Exception {
    demo.client.admin().createTopic(NewTopic.of(DemoWorkers.DEAD_LETTERS, 1));
    try (DemoWorkers workers = new DemoWorkers(demo)) {
      workers.start();
      publish(demo);
      await(demo, workers, "a third is sent", () -> workers.sent().size() >= TOTAL / 3);
      demo.print("SIGKILL to worker 1, after " + workers.sent().size() + " notifications");
      workers.killFirst();
      await(demo, workers, "half is sent", () -> workers.sent().size() >= TOTAL / 2);
      Leader leader = demo.leaderOf(0);
      demo.print(
          "SIGKILL to node %d, the leader of partition 0, after %d notifications"
              .formatted(leader.nodeId(), workers.sent().size()));
      demo.nodes.process(leader.nodeId()).kill();
      demo.awaitNewLeader(0, leader);
      await(demo, workers, "all are sent", () -> lastOnes(workers) == USERS.size());
      demo.print("two workers and two nodes have finished the rest");
      return WorkDemoOutput.of(workers.sent(), deadLetters(demo));
    }
  }

  private static long lastOnes(DemoWorkers workers) {
    return workers.sent().stream().filter(sent -> sent.number() == EACH).distinct().count();
  }

  private static void publish(DemoCluster demo) {
    try (Producer producer = demo.client.producer()) {
      for (int number = 1; number <= EACH; number++) {
        for (String user : USERS) {
          boolean bad = user.equals(BAD_USER) && number == BAD_NUMBER;
          String value = number + (bad ? "" : " Somebody liked your photo.");
          var unused = producer.publish(DemoEvents.TOPIC, Event.of(user, value));
        }
      }
    }
    demo.print(
        "published %d notifications for each of %d users; number %d for %s has no text"
            .formatted(EACH, USERS.size(), BAD_NUMBER, BAD_USER));
  }

  /** Waits, and prints the failed attempts meanwhile. */
  private void await(DemoCluster demo, DemoWorkers workers, String what, BooleanSupplier done) {
    Await.until(
        what,
        STEP_LIMIT,
        () -> {
          List<String> failures = workers.failures();
          failures.stream().skip(printedFailures).forEach(line -> demo.print("  " + line));
          printedFailures = failures.size();
          workers.requireAlive();
          return done.getAsBoolean();
        });
  }

  private static List<DemoWorkers.Sent> deadLetters(DemoCluster demo) {
    SubscribeOptions all =
        SubscribeOptions.builder()
            .topic(DemoWorkers.DEAD_LETTERS)
            .from(StartPosition.earliest())
            .untilEnd(true)
            .build();
    List<DemoWorkers.Sent> found = new ArrayList<>();
    try (Subscriber subscriber = demo.client.subscribe(all)) {
      subscriber.forEach(
          (ReceivedEvent event) -> {
            var letter = DemoWorkers.Sent.parse(event.keyText() + " " + event.valueText());
            found.add(letter);
            demo.print(
                "the topic %s has number %d for %s, with the reason \"%s\""
                    .formatted(
                        DemoWorkers.DEAD_LETTERS,
                        letter.number(),
                        letter.user(),
                        event.headerText("__dlq.errors.message")));
          });
    }
    return found;
  }
}
