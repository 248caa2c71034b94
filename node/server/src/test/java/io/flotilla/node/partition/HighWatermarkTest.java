package io.flotilla.node.partition;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.node.model.Isolation;
import io.flotilla.node.model.LogBounds;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class HighWatermarkTest {

  private final HighWatermark watermark = new HighWatermark(new LogBounds(0, 10, 10));
  private final List<String> signals = new ArrayList<>();

  @Test
  void aReaderIsSignalledOnceWhenTheOffsetCanBeRead() {
    watermark.await(10, Isolation.READ_COMMITTED, () -> signals.add("at 10"));
    watermark.await(12, Isolation.READ_COMMITTED, () -> signals.add("at 12"));

    watermark.advance(new LogBounds(0, 11, 11));
    watermark.advance(new LogBounds(0, 12, 12));

    assertThat(signals).containsExactly("at 10");
    watermark.advance(new LogBounds(0, 13, 13));
    assertThat(signals).containsExactly("at 10", "at 12");
  }

  @Test
  void aReaderBehindTheWatermarkIsSignalledAtOnce() {
    watermark.await(9, Isolation.READ_COMMITTED, () -> signals.add("now"));

    assertThat(signals).containsExactly("now");
  }

  @Test
  void theWatermarkNeverDecreases() {
    watermark.advance(new LogBounds(4, 20, 20));
    watermark.advance(new LogBounds(2, 15, 15));

    assertThat(watermark.bounds().end()).isEqualTo(20);
    assertThat(watermark.bounds().start()).isEqualTo(4);
  }

  @Test
  void aCancelledReaderIsForgotten() {
    watermark.await(10, Isolation.READ_COMMITTED, () -> signals.add("gone")).cancel();

    watermark.advance(new LogBounds(0, 11, 11));

    assertThat(signals).isEmpty();
  }

  @Test
  void closingSignalsAllReadersIncludingLaterOnes() {
    watermark.await(100, Isolation.READ_COMMITTED, () -> signals.add("waiting"));

    watermark.close();
    watermark.await(200, Isolation.READ_COMMITTED, () -> signals.add("late"));

    assertThat(signals).containsExactly("waiting", "late");
  }

  @Test
  void eachReaderIsSignalledByTheBoundOfItsIsolationLevel() {
    watermark.await(10, Isolation.READ_COMMITTED, () -> signals.add("committed"));
    watermark.await(10, Isolation.READ_UNCOMMITTED, () -> signals.add("uncommitted"));

    watermark.advance(new LogBounds(0, 10, 12));
    assertThat(signals).containsExactly("uncommitted");

    watermark.advance(new LogBounds(0, 12, 12));
    assertThat(signals).containsExactly("uncommitted", "committed");
  }
}
