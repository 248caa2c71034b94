package io.flotilla.node.kafka.call;

import io.flotilla.kafka.wire.record.internal.BaseRecords;
import io.flotilla.kafka.wire.record.internal.RecordsSend;
import java.nio.ByteBuffer;
import java.util.List;

/** Record batches in a response, as buffers that are copied only once, to the socket. Immutable. */
public record RecordParts(List<ByteBuffer> parts) implements BaseRecords {
  @Override
  public int sizeInBytes() {
    return parts.stream().mapToInt(ByteBuffer::remaining).sum();
  }

  @Override
  public RecordsSend<?> toSend() {
    throw new UnsupportedOperationException("only ResponseWriter writes these");
  }
}
