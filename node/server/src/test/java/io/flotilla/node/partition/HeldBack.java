package io.flotilla.node.partition;

import static io.flotilla.junit.Timeouts.SOON;
import static org.awaitility.Awaitility.await;

import io.flotilla.node.model.LogBounds;
import java.lang.reflect.Field;
import java.time.Duration;
import java.util.Queue;

/**
 * Lowers the stable offset that a replica shows to its readers, until the next append. No command
 * does that yet, so it uses reflection.
 */
public final class HeldBack {

  private final HighWatermark watermark;
  private final LogBounds whole;
  private final Queue<?> readers;

  public HeldBack(Partition partition, long stable) throws ReflectiveOperationException {
    watermark = partition.highWatermark;
    whole = partition.bounds();
    readers = (Queue<?>) field("atStable").get(watermark);
    field("bounds").set(watermark, new LogBounds(whole.start(), stable, whole.end()));
  }

  public boolean hasWaitingReader() {
    synchronized (watermark) {
      return !readers.isEmpty();
    }
  }

  /** Raises the stable offset to the end, as the apply thread would. */
  public void releaseWhenAReaderWaits() {
    await().pollInterval(Duration.ofMillis(2)).atMost(SOON).until(this::hasWaitingReader);
    watermark.advance(whole);
  }

  private static Field field(String name) throws NoSuchFieldException {
    Field field = HighWatermark.class.getDeclaredField(name);
    field.setAccessible(true);
    return field;
  }
}
