package io.flotilla.node.grpc.quota;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

/** A rate of 1,000 a second, by a clock that the test moves. */
class TokenBucketTest {

  private static final long RATE = 1_000;

  private final AtomicLong nanos = new AtomicLong();
  private final TokenBucket bucket = new TokenBucket(nanos::get);

  @Test
  void anHourOfRestSavesUpOneSecond() {
    nanos.addAndGet(TimeUnit.HOURS.toNanos(1));

    assertThat(bucket.delayMs(bucket.take(1_000, RATE), RATE)).isZero();
    assertThat(bucket.delayMs(bucket.take(500, RATE), RATE)).isEqualTo(500);
  }

  @Test
  void whoCameFirstDoesNotWaitForLaterDebts() {
    long first = bucket.take(2_000, RATE);
    long second = bucket.take(5_000, RATE);
    nanos.addAndGet(TimeUnit.SECONDS.toNanos(1));

    assertThat(bucket.delayMs(first, RATE)).isZero();
    assertThat(bucket.delayMs(second, RATE)).isEqualTo(5_000);
    assertThat(bucket.delayMs(second, 10 * RATE)).as("at a higher rate").isEqualTo(500);
  }

  @Test
  void refusedRequestsCostNothing() {
    bucket.take(1_000, RATE);

    assertThat(bucket.takeOneOrDelayMs(RATE)).isEqualTo(1);
    assertThat(bucket.full()).isFalse();
    nanos.addAndGet(TimeUnit.SECONDS.toNanos(1));
    assertThat(bucket.full()).isTrue();
  }
}
