package io.flotilla.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.client.toy.ToyCluster;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class JoinTimeTest {

  @Test
  void latestIsAfterTheCallOfJoinAndNotAfterItsReturn() throws Exception {
    try (ToyCluster cluster = new ToyCluster(1);
        FlotillaClient client = FlotillaClient.connect(cluster.servers())) {
      cluster.create("t", 1);
      for (int round = 0; round < 50; round++) {
        var options = GroupOptions.builder().group("g" + round).topics("t");
        long calledMs = System.currentTimeMillis();
        GroupConsumer member = client.join(options.from(StartPosition.latest()).build());
        long returnedMs = System.currentTimeMillis();
        try (member) {
          assertThat(cluster.joinTimesMs.take())
              .isGreaterThan(calledMs)
              .isLessThanOrEqualTo(returnedMs);
        }
      }
    }
  }
}
