package io.flotilla.client;

import io.flotilla.client.internal.common.Arguments;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Options of a producer. Immutable; {@link #defaults()} suits most applications.
 *
 * @param name gives the producer a persistent identity: opening it again fences the earlier
 *     producer with that name. Null: a new identity each time
 * @param batchBytes target size of a batch as it is sent; default 128 KiB. The compression ratio of
 *     recent batches decides how many events fit, up to four times this size before compression.
 *     While earlier batches of its partition wait to be sent, a batch may hold four times this size
 *     before compression, whatever the ratio. Larger: more throughput; smaller: less memory
 * @param linger how long to wait for more events before a batch is sent. With 0, a batch is sent
 *     immediately if nothing is in flight for its partition; otherwise it collects events meanwhile
 * @param compression of batches. Null, the default: zstd, or none where its native code cannot be
 *     loaded, which is logged. Batches that would not get smaller are never compressed
 * @param inFlightBatches batches in flight per partition, 1 to 5
 * @param bufferBytes bytes of events that wait or are in flight, before compression; default 32
 *     MiB. One partition may use four fifths. Partitions that report errors leave a quarter free. A
 *     larger event waits until the buffer is empty
 * @param maxBlock how long {@code publish} may block on a full buffer before it fails the future;
 *     default 30 s. After such a failure, further events that do not fit into that partition fail
 *     at once if only other partitions make progress
 * @param deliveryTimeout the total time allowed for delivering an event, accurate to 0.2 s; default
 *     120 s
 * @param closeTimeout how long {@code close} waits without progress. Each acknowledgement restarts
 *     it; {@code deliveryTimeout} still applies. A process that exits without {@code close} waits
 *     equally long; default 10 s
 */
public record ProducerOptions(
    @Nullable String name,
    int batchBytes,
    Duration linger,
    @Nullable Compression compression,
    int inFlightBatches,
    long bufferBytes,
    Duration maxBlock,
    Duration deliveryTimeout,
    Duration closeTimeout) {

  /**
   * The cluster tracks this many batches per producer and partition, so no more may be in flight.
   */
  public static final int IN_FLIGHT_BATCHES_MAX = 5;

  /** The maximum of {@code batchBytes}. A single event may be larger. */
  public static final int BATCH_BYTES_MAX = 8 << 20;

  public ProducerOptions {
    Arguments.range("batchBytes", batchBytes, 1, BATCH_BYTES_MAX);
    Arguments.range("inFlightBatches", inFlightBatches, 1, IN_FLIGHT_BATCHES_MAX);
    Arguments.range("bufferBytes", bufferBytes, 1, Long.MAX_VALUE);
    Arguments.duration("linger", linger, Duration.ZERO);
    Arguments.duration("maxBlock", maxBlock, Duration.ZERO);
    Arguments.duration("deliveryTimeout", deliveryTimeout, Duration.ofMillis(1));
    Arguments.duration("closeTimeout", closeTimeout, Duration.ZERO);
  }

  public static ProducerOptions defaults() {
    return builder().build();
  }

  public static Builder builder() {
    return new Builder();
  }

  /** Builds options; every setting has the default that {@link ProducerOptions} names. */
  public static final class Builder {
    private @Nullable String name;
    private int batchBytes = 128 << 10;
    private Duration linger = Duration.ZERO;
    private @Nullable Compression compression;
    private int inFlightBatches = IN_FLIGHT_BATCHES_MAX;
    private long bufferBytes = 32L << 20;
    private Duration maxBlock = Duration.ofSeconds(30);
    private Duration deliveryTimeout = Duration.ofMinutes(2);
    private Duration closeTimeout = Duration.ofSeconds(10);

    private Builder() {}

    public Builder name(@Nullable String producerName) {
      this.name = producerName;
      return this;
    }

    public Builder batchBytes(int bytes) {
      this.batchBytes = bytes;
      return this;
    }

    public Builder linger(Duration duration) {
      this.linger = duration;
      return this;
    }

    public Builder compression(@Nullable Compression kind) {
      this.compression = kind;
      return this;
    }

    public Builder inFlightBatches(int batches) {
      this.inFlightBatches = batches;
      return this;
    }

    public Builder bufferBytes(long bytes) {
      this.bufferBytes = bytes;
      return this;
    }

    public Builder maxBlock(Duration duration) {
      this.maxBlock = duration;
      return this;
    }

    public Builder deliveryTimeout(Duration duration) {
      this.deliveryTimeout = duration;
      return this;
    }

    public Builder closeTimeout(Duration duration) {
      this.closeTimeout = duration;
      return this;
    }

    public ProducerOptions build() {
      return new ProducerOptions(
          name,
          batchBytes,
          linger,
          compression,
          inFlightBatches,
          bufferBytes,
          maxBlock,
          deliveryTimeout,
          closeTimeout);
    }
  }
}
