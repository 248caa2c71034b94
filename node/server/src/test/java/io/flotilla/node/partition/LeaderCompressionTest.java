package io.flotilla.node.partition;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.flotilla.batch.BatchCodec;
import io.flotilla.batch.BatchCompaction;
import io.flotilla.batch.BatchLimits;
import io.flotilla.proto.state.v1.AppendBatch;
import io.flotilla.proto.types.v1.Compression;
import io.flotilla.proto.types.v1.Event;
import io.flotilla.proto.types.v1.EventBatch;
import io.flotilla.proto.types.v1.StoredBatch;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** The leader compresses what shrinks, and a reader can get it back as it was sent. */
class LeaderCompressionTest {
  private static final byte[] TEXT = new byte[20_000];
  private static final byte[] NOISE = new byte[20_000];

  static {
    new Random(1).nextBytes(NOISE);
  }

  private final LeaderCompression leader = new LeaderCompression();

  private static EventBatch batch(byte[] value, Compression compression) {
    Event event =
        Event.newBuilder().setTimestampUnixMs(1).setValue(ByteString.copyFrom(value)).build();
    return BatchCodec.encode(List.of(event, event.toBuilder().clearValue().build()), compression);
  }

  private boolean compresses(byte[] value) {
    return leader.compress(batch(value, Compression.COMPRESSION_NONE)).getCompressedByLeader();
  }

  @Test
  void aCompressedBatchIsValidAndIsRestoredByteForByte() {
    EventBatch sent = batch(TEXT, Compression.COMPRESSION_NONE);
    EventBatch stored = leader.compress(sent);

    assertThat(stored.getPayload().size()).isLessThan(TEXT.length / 10);
    assertThat(BatchCodec.decode(stored, BatchLimits.defaults()))
        .isEqualTo(BatchCodec.decode(sent, BatchLimits.defaults()));
    assertThat(BatchCodec.asSent(stored)).isEqualTo(sent);
  }

  /** Otherwise cancelled streams of zeros could fill the heap while a partition stalls. */
  @Test
  void inFlightItCountsAsItWasSent() {
    EventBatch sent = batch(TEXT, Compression.COMPRESSION_NONE);
    AppendBatch append = AppendBatch.newBuilder().setBatch(leader.compress(sent)).build();

    assertThat(InFlightBytes.of(append)).isEqualTo(sent.getPayload().size());
  }

  @Test
  void thePayloadNeedNotBeAnEventList() {
    EventBatch sent =
        EventBatch.newBuilder()
            .setCompression(Compression.COMPRESSION_NONE)
            .setUncompressedBytes(TEXT.length)
            .setPayload(ByteString.copyFrom(TEXT))
            .build();
    EventBatch stored = leader.compress(sent);

    assertThat(stored.getCompressedByLeader()).isTrue();
    assertThat(BatchCodec.asSent(stored).getPayload()).isEqualTo(sent.getPayload());
  }

  @Test
  void smallBatchesAndThoseThatTheProducerCompressedStayAsTheyAre() {
    assertThat(compresses(new byte[LeaderCompression.BYTES_MIN / 2])).isFalse();
    EventBatch lz4 = batch(NOISE, Compression.COMPRESSION_LZ4);
    assertThat(leader.compress(lz4)).isSameAs(lz4);
    assertThat(compresses(TEXT)).as("neither causes a backoff").isTrue();
  }

  @Test
  void itBacksOffWhileBatchesDoNotShrinkAndResumesWhenTheyDo() {
    assertThat(compresses(NOISE)).isFalse();
    assertThat(List.of(compresses(TEXT), compresses(TEXT))).containsExactly(false, true);

    for (int i = 0; i < 1_000; i++) {
      assertThat(compresses(NOISE)).isFalse();
    }
    int skipped = 0;
    while (!compresses(TEXT)) {
      assertThat(++skipped).isLessThanOrEqualTo(LeaderCompression.SKIPS_MAX);
    }
    assertThat(skipped).isGreaterThan(1);
    assertThat(compresses(TEXT)).isTrue();
  }

  @Test
  void afterCompactionAReaderStillNeedsNoCodec() {
    EventBatch stored = leader.compress(batch(TEXT, Compression.COMPRESSION_NONE));
    StoredBatch compacted =
        BatchCompaction.without(
            StoredBatch.newBuilder().setBatch(stored).build(),
            offset -> offset == 1,
            BatchLimits.defaults());

    EventBatch sent = BatchCodec.asSent(Objects.requireNonNull(compacted).getBatch());
    assertThat(sent.getCompression()).isEqualTo(Compression.COMPRESSION_NONE);
    assertThat(BatchCodec.decode(sent, BatchLimits.defaults())).hasSize(1);
  }
}
