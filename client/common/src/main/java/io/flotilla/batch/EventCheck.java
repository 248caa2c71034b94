package io.flotilla.batch;

import com.google.protobuf.CodedOutputStream;
import io.flotilla.proto.types.v1.Event;
import io.flotilla.proto.types.v1.Header;

/** Validation of an event, the same for every way of publishing. Stateless. */
final class EventCheck {

  private EventCheck() {}

  static void check(Event event, BatchLimits limits) {
    size(event.getSerializedSize(), limits);
    keySize(event.getKey().size(), limits);
    headerCount(event.getHeadersCount(), limits);
    int headerBytes = 0;
    for (Header header : event.getHeadersList()) {
      headerName(header.getKey());
      headerBytes += header.getKeyBytes().size() + header.getValue().size();
      headerSize(headerBytes, limits);
    }
    if (event.hasTimestampUnixMs()) {
      timestamp("timestamp_unix_ms", event.getTimestampUnixMs());
    }
  }

  /**
   * An event must fit uncompressed into a batch of its own, because readers may receive it in that
   * form.
   */
  static void size(int bytes, BatchLimits limits) {
    int alone = 1 + CodedOutputStream.computeUInt32SizeNoTag(bytes) + bytes;
    if (alone > limits.batchBytesMax()) {
      throw BadBatchException.tooLarge(
          "an event of "
              + bytes
              + " bytes does not fit into the "
              + limits.batchBytesMax()
              + " that an event may have before compression (message.bytes.max of its topic)");
    }
  }

  static void keySize(int bytes, BatchLimits limits) {
    if (bytes > limits.keyBytesMax()) {
      throw BadBatchException.tooLarge(
          "key of " + bytes + " bytes is over " + limits.keyBytesMax());
    }
  }

  static void headerCount(int count, BatchLimits limits) {
    if (count > limits.headersMax()) {
      throw BadBatchException.invalid("an event has more than " + limits.headersMax() + " headers");
    }
  }

  static void headerName(String name) {
    int chars = name.codePointCount(0, name.length());
    if (chars < 1 || chars > BatchLimits.HEADER_NAME_CHARS_MAX) {
      throw BadBatchException.invalid(
          "a header's key has "
              + chars
              + " characters, not 1 to "
              + BatchLimits.HEADER_NAME_CHARS_MAX);
    }
  }

  static void headerSize(int bytes, BatchLimits limits) {
    if (bytes > limits.headerBytesMax()) {
      throw BadBatchException.tooLarge(
          "headers together are over " + limits.headerBytesMax() + " bytes");
    }
  }

  static void timestamp(String field, long timestampMs) {
    if (timestampMs < 0 || timestampMs > BatchLimits.TIMESTAMP_MS_MAX) {
      throw BadBatchException.invalid(
          field + " " + timestampMs + " is not between 0 and " + BatchLimits.TIMESTAMP_MS_MAX);
    }
  }
}
