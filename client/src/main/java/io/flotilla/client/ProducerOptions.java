package io.flotilla.client;

import io.flotilla.client.internal.common.Arguments;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Options of a producer. Immutable; {@link #defaults()} suits most.
 *
 * @param name a name gives the producer a lasting identity: opening it again fences the earlier
 *     holder. Null: a new identity each time
 * @param batchBytes aim for the size of a batch as it is sent; 128 KiB. How the latest batches were
 *     compressed tells how many events fit, at most four times as many bytes. While earlier batches
 *     of its partition wait to be sent, a batch takes four times as many bytes of events, however
 *     they compress. Larger: more throughput; smaller: less memory
 * @param linger how long to wait for more events before a batch is sent; 0: a batch is sent at once
 *     while nothing of its partition is in flight, and gathers meanwhile otherwise
 * @param compression of batches. Null, the default: zstd, or none where its native code cannot be
 *     loaded, which is logged. Batches that would not get smaller are never compressed
 * @param inFlightBatches batches in flight at once in a partition, 1 to 5
 * @param bufferBytes bytes of events that wait or are in flight, before compression; 32 MiB
 * @param maxBlock how long {@code publish} may block at that limit before it fails the future; 30 s
 * @param deliveryTimeout how long an event may take altogether, to a fifth of a second; 120 s
 * @param closeTimeout how long {@code close} waits for answers, and a process that ends without it;
 *     10 s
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
   * The cluster remembers this many batches of a producer in a partition, so no more may be open.
   */
  public static final int IN_FLIGHT_BATCHES_MAX = 5;

  /** Batches above this many bytes help nobody and no server accepts them. */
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
