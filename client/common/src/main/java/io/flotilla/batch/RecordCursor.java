package io.flotilla.batch;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import java.nio.ByteBuffer;

/**
 * Walks the uncompressed records of a Kafka batch, without creating objects. Checks every length.
 * The fields describe the current record; a length of -1 means null. Not thread-safe.
 */
final class RecordCursor {

  /** Gets a header. Its name is valid UTF-8, and a null value is empty. */
  interface HeaderReader {
    void read(ByteString name, ByteString value, boolean isNull);
  }

  /** Unicode's replacement has three bytes. A larger record would outgrow a response with it. */
  private static final int GROWING_BYTES_MAX = 4 << 20;

  int start;
  int end;
  int offsetDelta;
  long timestampMs;
  int keyBytes;
  int valueBytes;
  int headerCount;

  private final ByteString plain;
  private final ByteBuffer in;
  private final long baseTimestampMs;
  private final long missingTimestampMs;
  private boolean replacesTimestamps;
  private int at;
  private int deltaAt;
  private int afterDeltaAt;
  private int bodyAt;
  private int keyAt;
  private int valueAt;
  private int headersAt;

  /**
   * @param missingTimestampMs replaces the timestamp -1
   */
  RecordCursor(ByteString plain, long baseTimestampMs, long missingTimestampMs) {
    this.plain = plain;
    this.in = plain.asReadOnlyByteBuffer().slice();
    this.baseTimestampMs = baseTimestampMs;
    this.missingTimestampMs = missingTimestampMs;
  }

  /** Whether every timestamp is replaced like a missing one. */
  RecordCursor replacingTimestamps(boolean all) {
    replacesTimestamps = all;
    return this;
  }

  /** Makes {@link #next} read the record that starts here. */
  void seek(int recordStart) {
    end = recordStart;
  }

  /** Moves to the next record; false if there is none. */
  boolean next() {
    if (end == plain.size()) {
      return false;
    }
    start = end;
    at = start;
    end = plain.size();
    int size = length(0);
    end = at + size;
    bodyAt = at;
    var unusedAttributes = nextByte();
    timestampMs = baseTimestampMs + varint(Long.SIZE);
    timestampMs = replacesTimestamps || timestampMs == -1 ? missingTimestampMs : timestampMs;
    deltaAt = at;
    offsetDelta = (int) varint(Integer.SIZE);
    afterDeltaAt = at;
    keyBytes = length(-1);
    keyAt = skip(keyBytes);
    valueBytes = length(-1);
    valueAt = skip(valueBytes);
    headerCount = length(0);
    headersAt = at;
    for (int i = 0; i < headerCount; i++) {
      skip(length(0));
      skip(length(-1));
    }
    if (at != end) {
      throw malformed();
    }
    return true;
  }

  /** Writes the record with another offset delta. */
  void copyTo(ByteBuffer out, int delta) {
    ByteString before = slice(bodyAt, deltaAt - bodyAt);
    ByteString after = slice(afterDeltaAt, end - afterDeltaAt);
    put(before.size() + CodedOutputStream.computeSInt32SizeNoTag(delta) + after.size(), out);
    before.copyTo(out);
    put(delta, out);
    after.copyTo(out);
  }

  /** Writes a number that is not negative, in zigzag encoding. */
  private static void put(int number, ByteBuffer out) {
    int rest = number << 1;
    for (; rest > 0x7f; rest >>>= 7) {
      out.put((byte) (rest | 0x80));
    }
    out.put((byte) rest);
  }

  /** The key and the value, with their lengths. */
  ByteString content() {
    return slice(afterDeltaAt, valueAt + Math.max(0, valueBytes) - afterDeltaAt);
  }

  ByteString key() {
    return slice(keyAt, keyBytes);
  }

  ByteString value() {
    return slice(valueAt, valueBytes);
  }

  void headers(HeaderReader reader) {
    at = headersAt;
    for (int i = 0; i < headerCount; i++) {
      int nameBytes = length(0);
      ByteString name = slice(skip(nameBytes), nameBytes);
      int bytes = length(-1);
      reader.read(name.isValidUtf8() ? name : repaired(name), slice(skip(bytes), bytes), bytes < 0);
    }
  }

  private ByteString repaired(ByteString name) {
    String text = name.toStringUtf8();
    return ByteString.copyFromUtf8(
        end - start > GROWING_BYTES_MAX ? text.replace('\uFFFD', '?') : text);
  }

  ByteString slice(int from, int bytes) {
    return plain.substring(from, from + Math.max(0, bytes));
  }

  /** Returns where the skipped bytes begin. */
  private int skip(int bytes) {
    int from = at;
    at += Math.max(0, bytes);
    return from;
  }

  private int length(int least) {
    long length = varint(Integer.SIZE);
    if (length < least || length > end - at) {
      throw malformed();
    }
    return (int) length;
  }

  /** A number in zigzag encoding that has at most this many bits. */
  private long varint(int bits) {
    long raw = 0;
    for (int shift = 0; shift < bits; shift += 7) {
      int part = nextByte();
      raw |= (long) (part & 0x7f) << shift;
      if (part >= 0) {
        if (bits - shift < 7 && part >> (bits - shift) != 0) {
          break;
        }
        return (raw >>> 1) ^ -(raw & 1);
      }
    }
    throw malformed();
  }

  private int nextByte() {
    if (at >= end) {
      throw malformed();
    }
    return in.get(at++);
  }

  private BadBatchException malformed() {
    return BadBatchException.invalid("the record at byte " + start + " is malformed");
  }
}
