package io.flotilla.cluster;

import io.flotilla.client.Admin;
import io.flotilla.client.Event;
import io.flotilla.client.FlotillaClient;
import io.flotilla.client.FlotillaClientException;
import io.flotilla.client.Handler;
import io.flotilla.client.NackException;
import io.flotilla.client.NewTopic;
import io.flotilla.client.ReceivedEvent;
import io.flotilla.client.WorkOptions;
import io.flotilla.client.Worker;
import io.flotilla.cluster.harness.Await;
import io.flotilla.proto.types.v1.ErrorReason;
import io.flotilla.proto.v1.JobFilter;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** The failing and the scheduled events that some examples assume. Stateless. */
final class ExampleEvents {

  private ExampleEvents() {}

  /** Creates what the example needs. */
  static void prepare(List<String> words, String servers) {
    if (words.contains("reminder-1")) {
      try (FlotillaClient client = FlotillaClient.connect(servers)) {
        Event event = Event.of("cart-7", "Hello");
        client.scheduler().schedule("notifications", "reminder-1", event, Duration.ofDays(1));
      } catch (FlotillaClientException e) {
        if (e.reason() != ErrorReason.ERROR_REASON_SCHEDULE_ID_USED) { // by the example before
          throw e;
        }
      }
    }
    if (words.get(0).equals("group") && words.contains("mailer")) {
      try (FlotillaClient client = FlotillaClient.connect(servers)) {
        if (words.contains("failed-mails") && client.admin().listTopics("failed-mails").isEmpty()) {
          client.admin().createTopic(NewTopic.of("failed-mails", 1));
        }
        client.admin().listGroups("mailer").forEach(old -> client.admin().deleteGroup(old.name()));
        park(client);
      }
    }
  }

  /** Lets the group mailer park the first event of the topic notifications, at 0@0. */
  private static void park(FlotillaClient client) {
    try (Worker worker = client.worker(WorkOptions.of("mailer", "notifications"))) {
      Handler<ReceivedEvent, RuntimeException> failing =
          event -> {
            throw NackException.noRetry("no such address");
          };
      var unused = CompletableFuture.runAsync(() -> worker.run(failing));
      Admin admin = client.admin();
      Await.until(
          "an event is parked",
          Duration.ofSeconds(60),
          () ->
              !admin.listGroups("mailer").isEmpty()
                  && admin
                      .workGroups()
                      .listJobs("mailer", "", JobFilter.JOB_FILTER_PARKED, 1)
                      .stream()
                      .anyMatch(one -> one.getPartition() == 0 && one.getOffset() == 0));
    }
  }
}
