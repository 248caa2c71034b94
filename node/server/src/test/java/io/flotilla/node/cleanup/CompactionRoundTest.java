package io.flotilla.node.cleanup;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.flotilla.proto.state.v1.PartitionState;
import org.junit.jupiter.api.Test;

/** A round ends, although retention keeps giving the sweep of keys new work. */
class CompactionRoundTest {
  private final PartitionState.Builder log = PartitionState.newBuilder().setNextOffset(10_000);
  private final CompactionRound round = new CompactionRound(log.build(), 10_000);

  @Test
  void aSweepOfMillionsOfKeysIsLeftToLaterRounds() {
    int steps = 0;
    do {
      log.getCompactionBuilder()
          .setIndexedOffset(10_000)
          .setSweepKey(ByteString.copyFromUtf8("key-" + ++steps));
    } while (round.continues(log.build(), true) && steps < 10_000);

    assertThat(steps).isEqualTo(70);
  }

  @Test
  void aTrimDuringTheSweepBeginsNoSecondOne() {
    log.setLogStartOffset(200).getCompactionBuilder().setIndexedOffset(10_000).setSweptOffset(100);

    assertThat(round.continues(log.build(), true)).isFalse();
  }
}
