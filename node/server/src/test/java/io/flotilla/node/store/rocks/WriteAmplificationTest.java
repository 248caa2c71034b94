package io.flotilla.node.store.rocks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.common.util.concurrent.RateLimiter;
import io.flotilla.node.store.Keys;
import io.flotilla.node.store.Store;
import io.flotilla.node.store.Table;
import io.flotilla.node.store.WriteBatch;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Freeing the space of expired events writes few bytes. It counts those of the whole process. */
@Tag("campaign")
class WriteAmplificationTest {
  private static final int MIB = 1 << 20;

  @TempDir Path directory;

  private Store open(int writeBufferBytes) {
    // The result must not depend on how full this machine's disk is.
    var roomy = new RocksSettings(128L * MIB, writeBufferBytes).withReclaimable(() -> 1L << 50);
    return RocksStore.open(directory, roomy, (what, cause) -> {});
  }

  /** Each file has rows of all partitions, as in a store of terabytes. */
  @Test
  void withMixedRetentionRowsAreRarelyRewritten() throws IOException {
    int partitions = 60;
    int rounds = 1_200;
    byte[] value = new byte[16 << 10];
    RateLimiter pace = RateLimiter.create(30);
    long before = writtenBytes();
    try (Store store = open(4 * MIB)) {
      for (int offset = 0; offset < rounds; offset++) {
        pace.acquire();
        for (int partition = 0; partition < partitions; partition++) {
          put(store, partition, offset, value);
          int kept = List.of(30, 30, 150, 300, 450, rounds).get(partition % 6);
          if (offset % 30 == 0 && offset > kept) {
            trim(store, partition, offset - kept - 30, offset - kept, value.length);
          }
        }
      }
      double times = (double) (writtenBytes() - before) / rounds / partitions / value.length;
      System.out.printf(
          "mixed retention: %.2f bytes written for each stored one; %d MiB remain%n",
          times, store.numbers().fileBytes() / MIB);
      assertThat(times).as("the Raft log adds 1").isLessThan(1.5);
      assertThat(store.numbers().fileBytes()).isLessThan(800L * MIB);
    }
  }

  @Test
  void smallTrimsOfAllPartitionsDoNotRewriteAllKeysEachTime() throws IOException {
    int partitions = 600;
    int step = 150;
    int trims = 6;
    byte[] value = new byte[300];
    try (Store store = open(32 * MIB)) {
      for (int row = 0; row < 4_000 * partitions; row++) {
        put(store, row % partitions, row / partitions, value);
      }
      store.flush();
      await().atMost(Duration.ofMinutes(1)).until(() -> store.numbers().jobs() == 0);
      RateLimiter pace = RateLimiter.create(1 / 6.0);
      pace.acquire();
      long before = writtenBytes();
      for (int from = 0; from < trims * step; from += step) {
        for (int partition = 0; partition < partitions; partition++) {
          trim(store, partition, from, from + step, value.length);
        }
        pace.acquire();
      }
      double times = (double) (writtenBytes() - before) / trims / step / partitions / value.length;
      System.out.printf("small trims: %.2f bytes written for each deleted one%n", times);
      assertThat(times).isLessThan(1);
    }
  }

  private static void put(Store store, int partition, long offset, byte[] value) {
    WriteBatch batch = store.newBatch();
    batch.put(Table.EVENTS, Keys.of(partition, offset), value);
    store.commit(batch);
  }

  private static void trim(Store store, int partition, long from, long to, int rowBytes) {
    WriteBatch batch = store.newBatch();
    batch.deleteRange(Table.EVENTS, Keys.of(partition, from), Keys.of(partition, to));
    store.commit(batch);
    store.reclaim(Table.EVENTS, Keys.of(partition), Keys.of(partition, to), (to - from) * rowBytes);
  }

  private static long writtenBytes() throws IOException {
    return Files.readAllLines(Path.of("/proc/self/io")).stream()
        .filter(line -> line.startsWith("wchar: "))
        .mapToLong(line -> Long.parseLong(line.substring("wchar: ".length())))
        .sum();
  }
}
