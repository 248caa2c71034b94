package io.flotilla.node.broker.publish;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.flotilla.batch.KafkaBatch;
import io.flotilla.node.model.ManualTime;
import io.flotilla.node.model.PartitionId;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class FirstBatchesTest {

  private static final PartitionId PARTITION = new PartitionId(1, 0);

  private final ManualTime time = new ManualTime();
  private final FirstBatches batches = new FirstBatches(time);

  private static KafkaBatch batch(long producerId, int sequence) {
    ByteBuffer header = ByteBuffer.allocate(61).putInt(8, 49).put(16, (byte) 2);
    return new KafkaBatch(ByteString.copyFrom(header.putLong(43, producerId).putInt(53, sequence)));
  }

  private boolean follows(long producerId, int sequence) {
    return batches.follows(PARTITION, batch(producerId, sequence));
  }

  @Test
  void aBatchFollowsALowerOneUntilOneIsAcknowledgedOrItIsOld() {
    assertThat(List.of(follows(1, Integer.MAX_VALUE), follows(1, 3), follows(2, 3)))
        .containsExactly(false, true, false);

    batches.acknowledged(PARTITION, batch(1, Integer.MAX_VALUE));
    assertThat(List.of(follows(1, 5), follows(2, 5))).containsExactly(false, true);

    time.pass(Duration.ofMinutes(3));
    assertThat(follows(2, 5)).isFalse();
  }

  @Test
  void beyondTheLimitOnlySequenceZeroMayBeFirst() {
    for (int id = 1; id <= FirstBatches.TRACKED_MAX; id++) {
      assertThat(follows(id, 7)).isFalse();
    }

    assertThat(List.of(follows(9_999, 0), follows(9_999, 1))).containsExactly(false, true);
  }
}
