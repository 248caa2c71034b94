import io.flotilla.client.Event;
import io.flotilla.client.FlotillaClient;
import io.flotilla.client.GroupConsumer;
import io.flotilla.client.GroupOptions;
import io.flotilla.client.Producer;
import io.flotilla.client.ReceivedEvent;
import io.flotilla.client.StartPosition;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** A user's program for Java 17 and the client of 0.2.0. UpgradeTest runs it against new nodes. */
public class OldClient {
  public static void main(String[] args) {
    System.out.println("Java " + Runtime.version().feature());
    GroupOptions post =
        GroupOptions.builder()
            .group("post")
            .topics("letters")
            .from(StartPosition.earliest())
            .build();
    List<ReceivedEvent> read = new ArrayList<>();
    try (FlotillaClient client = FlotillaClient.connect(args[0]);
        Producer producer = client.producer();
        GroupConsumer consumer = client.join(post)) {
      producer.publish("letters", Event.of("old", "beta")).join();
      client.atomic("gamma").publish("letters", Event.of("old", "gamma")).commit();
      while (read.size() < 3) {
        consumer.process(Duration.ofSeconds(1), 3, read::addAll);
      }
    }
    read.forEach(
        one -> System.out.println(one.offset() + " " + one.keyText() + "=" + one.valueText()));
  }
}
