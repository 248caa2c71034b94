package io.flotilla.client.internal.publish;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.flotilla.batch.BadBatchException;
import io.flotilla.batch.BatchCodec;
import io.flotilla.batch.BatchLimits;
import io.flotilla.client.Compression;
import io.flotilla.client.Event;
import io.flotilla.proto.types.v1.EventBatch;
import io.flotilla.proto.types.v1.EventList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class EncodingTest {

  private static Batch batch() {
    Batch batch = new Batch(0);
    add(batch, Event.of("key", "value").withHeader("h", "x").withHeader("h", "y"), 7);
    add(batch, Event.of(new byte[0]), 9);
    add(batch, Event.of(new byte[] {1}, null), 8);
    add(batch, Event.of("k", "z".repeat(5_000)), 3);
    return batch;
  }

  private static EventBatch encoded(Compression kind) {
    Batch batch = batch();
    batch.encode(new BatchCompressor(kind));
    return batch.encoded();
  }

  private static void add(Batch batch, Event event, long timestamp) {
    batch.add(
        event,
        timestamp,
        EventEncoder.bodySize(event, timestamp),
        1 << 20,
        new CompletableFuture<>());
  }

  @Test
  void handWrittenEncodingIsReadByProtobuf() throws Exception {
    for (Compression kind : Compression.values()) {
      EventBatch encoded = encoded(kind);
      List<io.flotilla.proto.types.v1.Event> events =
          BatchCodec.decode(encoded, BatchLimits.defaults());
      assertThat(encoded.getEventCount()).isEqualTo(4);
      assertThat(encoded.getMaxTimestampUnixMs()).isEqualTo(9);
      assertThat(encoded.getUncompressedBytes())
          .isEqualTo(EventList.newBuilder().addAllEvents(events).build().getSerializedSize());
      assertThat(events.get(0).getKey().toStringUtf8()).isEqualTo("key");
      assertThat(events.get(0).getHeaders(1).getValue().toStringUtf8()).isEqualTo("y");
      assertThat(events.get(1).hasKey()).isFalse();
      assertThat(events.get(1).hasValue()).isTrue();
      assertThat(events.get(2).hasValue()).isFalse();
      assertThat(events.get(3).getTimestampUnixMs()).isEqualTo(3);
    }
  }

  @Test
  void damageIsNoticed() {
    for (Compression kind : Compression.values()) {
      EventBatch encoded = encoded(kind);
      byte[] payload = encoded.getPayload().toByteArray();
      payload[payload.length / 2] ^= 4;
      EventBatch damaged = encoded.toBuilder().setPayload(ByteString.copyFrom(payload)).build();
      assertThatThrownBy(() -> BatchCodec.decode(damaged, BatchLimits.defaults()))
          .isInstanceOf(BadBatchException.class)
          .hasMessageContaining("CRC-32C");
      EventBatch recounted = encoded.toBuilder().setEventCount(5).build();
      assertThatThrownBy(() -> BatchCodec.decode(recounted, BatchLimits.defaults()))
          .isInstanceOf(BadBatchException.class);
    }
  }
}
