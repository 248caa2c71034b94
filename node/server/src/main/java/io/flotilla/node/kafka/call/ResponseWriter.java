package io.flotilla.node.kafka.call;

import io.flotilla.kafka.wire.message.ResponseHeaderData;
import io.flotilla.kafka.wire.protocol.ApiKeys;
import io.flotilla.kafka.wire.protocol.ApiMessage;
import io.flotilla.kafka.wire.protocol.ByteBufferAccessor;
import io.flotilla.kafka.wire.protocol.MessageSizeAccumulator;
import io.flotilla.kafka.wire.protocol.ObjectSerializationCache;
import io.flotilla.kafka.wire.record.internal.BaseRecords;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/** Serializes a response, without copying its {@link RecordParts}. Each instance is used once. */
final class ResponseWriter extends ByteBufferAccessor {
  private final List<ByteBuffer> parts = new ArrayList<>();
  private int taken;

  private ResponseWriter(int bytes) {
    super(ByteBuffer.allocate(bytes));
  }

  /** The frame of a response, without its length. */
  static List<ByteBuffer> frame(int correlationId, ApiMessage response, short version) {
    short headerVersion = ApiKeys.forId(response.apiKey()).responseHeaderVersion(version);
    ResponseHeaderData header = new ResponseHeaderData().setCorrelationId(correlationId);
    ObjectSerializationCache cache = new ObjectSerializationCache();
    MessageSizeAccumulator size = new MessageSizeAccumulator();
    header.addSize(size, cache, headerVersion);
    response.addSize(size, cache, version);
    ResponseWriter writer = new ResponseWriter(size.sizeExcludingZeroCopy());
    header.write(writer, cache, headerVersion);
    response.write(writer, cache, version);
    writer.endPart();
    return writer.parts;
  }

  @Override
  public void writeRecords(BaseRecords records) {
    if (records.sizeInBytes() > 0) {
      endPart();
      parts.addAll(((RecordParts) records).parts());
    }
  }

  private void endPart() {
    parts.add(buffer().slice(taken, buffer().position() - taken));
    taken = buffer().position();
  }
}
