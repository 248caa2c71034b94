package io.flotilla.node.broker.kafka.read;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.flotilla.node.broker.group.ResumeCalls;
import io.flotilla.node.model.NodeClock;
import io.flotilla.node.model.PartitionId;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class ResetsTest {
  private static final PartitionId PARTITION = new PartitionId(1, 0);

  private long skippedMs;

  @Test
  void aFullNodeRefusesAResetInsteadOfForgettingOne() {
    Resets resets =
        new Resets(
            new NodeClock() {
              @Override
              public long aheadMs() {
                return skippedMs;
              }
            });
    LongStream.range(0, Resets.WAITING_MAX).forEach(reader -> resets.add(reader, PARTITION, 7));

    assertThatThrownBy(() -> resets.add(-1, PARTITION, 8)).hasMessageContaining("too many");
    resets.add(0, PARTITION, 9);
    assertThat(LongStream.range(0, Resets.WAITING_MAX))
        .allMatch(reader -> resets.readMs(reader, PARTITION) == 7);

    skippedMs = ResumeCalls.WAIT_MAX.toMillis();
    resets.add(-1, PARTITION, 8);
    assertThat(resets.readMs(-1, PARTITION)).isEqualTo(8);
  }
}
