package io.flotilla.node.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.Event;
import io.flotilla.client.FlotillaClient;
import io.flotilla.client.NewTopic;
import io.flotilla.client.Producer;
import io.flotilla.client.SubscribeOptions;
import io.flotilla.client.Subscriber;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A subscriber reaches its end without an event, because all were removed. */
@Tag("long")
@Timeout(120)
class TrimmedEndTest {

  @Test
  void itsPositionHasAHistorySoThatARestoreIsNoticed(@TempDir Path folder) throws Exception {
    try (SecuredNodes node = SecuredNodes.of(1, folder);
        FlotillaClient client = node.admin();
        Producer producer = client.producer()) {
      client.admin().createTopic(NewTopic.of("jobs", 1));
      producer.publish("jobs", Event.of("one")).get();
      client.admin().trimPartition("jobs", 0, 1);
      var options = SubscribeOptions.builder().topic("jobs").resume(Map.of(0, 0L));

      try (Subscriber reader =
          client.subscribe(options.untilEnd(true).passOverRemoved(true).build())) {
        reader.forEach(event -> {});

        assertThat(reader.positions().offsets()).containsEntry(0, 1L);
        assertThat(reader.positions().histories().get(0)).isNotZero();
      }
    }
  }
}
