package io.flotilla.cluster.workload;

import io.flotilla.client.FlotillaClient;
import io.flotilla.client.Position;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerOptions;
import io.flotilla.cluster.harness.TestCluster;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.HdrHistogram.Recorder;

/**
 * Fills a {@link BulkTopic}, and then writes to it at its rate. After a stall it catches up, and
 * the stall counts as latency. It fails unless each event gets the offset that it was made for.
 */
final class BulkWriter extends Client {
  private static final int TICKS_PER_SECOND = 2;
  private static final long TICK_NANOS = TimeUnit.SECONDS.toNanos(1) / TICKS_PER_SECOND;
  private static final long BUFFER_BYTES = 8 << 20;

  final BulkTopic topic;
  final Producer producer;
  private final Recorder latencyNanos;
  private final long[] ends = new long[BulkTopic.PARTITIONS];
  private int partition;
  private long dueNanos;
  private volatile boolean filled;
  private volatile boolean flooding;

  BulkWriter(TestCluster cluster, FlotillaClient client, BulkTopic topic, Recorder latencyNanos) {
    super(cluster, "writer of " + topic.name(), 0, 0);
    this.topic = topic;
    this.latencyNanos = latencyNanos;
    this.producer =
        client.producer(
            ProducerOptions.builder()
                .bufferBytes(BUFFER_BYTES)
                .linger(Duration.ofMillis(10))
                .maxBlock(BulkLoad.WAIT_MAX)
                .build());
  }

  @Override
  void step() {
    filled = ends[partition] >= topic.kept();
    dueNanos = filled && !flooding ? dueNanos + TICK_NANOS : System.nanoTime();
    pause(TimeUnit.NANOSECONDS.toMillis(dueNanos - System.nanoTime()));
    for (int i = 1; i < topic.eventsPerSecond() / TICKS_PER_SECOND; i++) {
      var unused = publish(); // If it is lost or repeated, the last one gets a wrong offset.
    }
    expect(ends[partition], dueNanos, publish());
    partition = (partition + 1) % ends.length;
  }

  private CompletableFuture<Position> publish() {
    return producer.publish(topic.name(), partition, topic.event(partition, ends[partition]++));
  }

  private void expect(long offset, long sinceNanos, CompletableFuture<Position> response) {
    var unused =
        response.whenComplete(
            (position, failure) -> {
              latencyNanos.recordValue(Math.max(0, System.nanoTime() - sinceNanos));
              if (failure != null || position.offset() != offset) {
                fail(
                    new AssertionError(
                        "the event for offset "
                            + offset
                            + " got "
                            + (failure == null ? position : failure)));
                askToStop();
              }
            });
  }

  @Override
  void end() {
    producer.flush();
  }

  boolean isFilled() {
    requireWell();
    return filled;
  }

  void flood(boolean on) {
    flooding = on;
  }

  /** After {@link #stop}. */
  long written(int number) {
    return ends[number];
  }
}
