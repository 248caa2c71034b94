package io.flotilla.batch;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.flotilla.proto.types.v1.BatchEncoding;
import io.flotilla.proto.types.v1.Compression;
import io.flotilla.proto.types.v1.EventBatch;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntPredicate;
import java.util.function.LongConsumer;
import java.util.zip.CRC32C;

/**
 * A Kafka record batch (magic 2): a header of 61 bytes, then the records, which may be compressed.
 * The class comment of Kafka's DefaultRecordBatch defines the format. Invalid input causes a {@link
 * BadBatchException}. Immutable.
 */
public final class KafkaBatch {

  /** More than fit into 1 MiB uncompressed. It bounds the work of compaction for one batch. */
  public static final int RECORDS_MAX = 1 << 17;

  /** The base offset and the length. Kafka's default limit is 1 MiB without them. */
  public static final int UNCOUNTED_BYTES = 12;

  /** More than fit into 1 MiB. Headers grow in an event list, which must fit into a response. */
  static final int RECORD_HEADERS_MAX = 1 << 19;

  static final int HEADER_BYTES = 61;
  static final int LENGTH_AT = 8;
  static final int LEADER_EPOCH_AT = 12;
  static final int MAGIC_AT = 16;
  static final int CRC_AT = 17;
  static final int ATTRIBUTES_AT = 21;
  static final int LAST_DELTA_AT = 23;
  static final int BASE_TIMESTAMP_AT = 27;
  static final int MAX_TIMESTAMP_AT = 35;
  static final int PRODUCER_AT = 43;
  static final int EPOCH_AT = 51;
  static final int SEQUENCE_AT = 53;
  static final int COUNT_AT = 57;
  static final byte MAGIC = 2;

  private static final int CODEC_BITS = 7;
  private static final int TRANSACTIONAL_BIT = 0x10;
  private static final long NO_TIMESTAMP = -1;

  private final ByteString bytes;
  private final ByteBuffer header;

  /** Checks only that the bytes are exactly one batch. Does not copy them. */
  public KafkaBatch(ByteString bytes) {
    this.bytes = bytes;
    this.header = bytes.asReadOnlyByteBuffer().slice();
    if (bytes.isEmpty() || (bytes.size() > MAGIC_AT && header.get(MAGIC_AT) != MAGIC)) {
      throw BadBatchException.invalid("a partition needs one record batch with magic 2");
    }
    long size = bytes.size() < HEADER_BYTES ? 0 : (long) LEADER_EPOCH_AT + header.getInt(LENGTH_AT);
    if (size < HEADER_BYTES || size > bytes.size()) {
      throw BadBatchException.corrupt("the record batch of " + bytes.size() + " bytes is cut off");
    }
    if (size < bytes.size()) {
      throw BadBatchException.invalid("a partition takes only one record batch in a request");
    }
  }

  /** Whether the payload is a Kafka record batch. */
  public static boolean isIn(EventBatch batch) {
    return batch.getEncoding() == BatchEncoding.BATCH_ENCODING_KAFKA;
  }

  /** The record batch of a stored batch, without the leader's compression. */
  static KafkaBatch in(EventBatch stored) {
    return new KafkaBatch(PayloadCompression.decompress(stored));
  }

  /** Negative if the producer is not idempotent. */
  public long producerId() {
    return header.getLong(PRODUCER_AT);
  }

  public int producerEpoch() {
    return header.getShort(EPOCH_AT);
  }

  public int firstSequence() {
    return header.getInt(SEQUENCE_AT);
  }

  public int count() {
    return header.getInt(COUNT_AT);
  }

  /** The checksum in the header; it is not checked. */
  public int declaredCrc() {
    return header.getInt(CRC_AT);
  }

  /** What the header says; it is not checked. */
  public long maxTimestampMs() {
    return header.getLong(MAX_TIMESTAMP_AT);
  }

  public boolean isCompressed() {
    return codec() != KafkaCodecs.NONE;
  }

  public boolean isTransactional() {
    return (header.getShort(ATTRIBUTES_AT) & TRANSACTIONAL_BIT) != 0;
  }

  public boolean isZstd() {
    return codec() == KafkaCodecs.ZSTD;
  }

  int codec() {
    return header.getShort(ATTRIBUTES_AT) & CODEC_BITS;
  }

  ByteString bytes() {
    return bytes;
  }

  /**
   * Validates the header and every record, so that each Kafka consumer can read them.
   *
   * @param nowMs the time of records without a timestamp
   * @param reserve charges the bytes of an array before it is allocated, or throws
   */
  public OpenedBatch check(BatchLimits limits, long nowMs, LongConsumer reserve) {
    checkHeader(limits);
    int bytesMax = limits.uncompressedBytesMax() - HEADER_BYTES;
    ByteString plain = KafkaCodecs.open(codec(), records(), 0, bytesMax, reserve);
    RecordCursor record = new RecordCursor(plain, baseTimestampMs(), NO_TIMESTAMP);
    long maxTimestampMs = 0;
    int firstWithoutKey = -1;
    int index = 0;
    boolean numbered = producerId() >= 0;
    CRC32C content = new CRC32C();
    for (; record.next(); index++) {
      checkRecord(record, index);
      if (numbered) {
        BatchChecksum.update(content, record.content());
      }
      long timestampMs = record.timestampMs == NO_TIMESTAMP ? nowMs : record.timestampMs;
      maxTimestampMs = Math.max(maxTimestampMs, timestampMs);
      firstWithoutKey = firstWithoutKey < 0 && record.keyBytes < 0 ? index : firstWithoutKey;
    }
    if (index != count()) {
      throw BadBatchException.invalid("the batch holds " + index + " records, not " + count());
    }
    EventBatch batch = stored(HEADER_BYTES + plain.size(), maxTimestampMs);
    return new OpenedBatch(
        batch,
        firstWithoutKey,
        (int) content.getValue() | 1,
        () -> new RecordEvents(cursor(plain, batch), count(), false));
  }

  /** The part of {@link #check} that takes no time. */
  public void checkSize(BatchLimits limits) {
    long bytesMax = (long) limits.batchBytesMax() + UNCOUNTED_BYTES;
    if (bytes.size() > bytesMax) {
      throw BadBatchException.tooLarge(
          "a record batch of %d bytes is over the topic's max.message.bytes, %d"
              .formatted(bytes.size(), bytesMax));
    }
  }

  private void checkHeader(BatchLimits limits) {
    checkSize(limits);
    if (crc(bytes) != declaredCrc()) {
      throw BadBatchException.corrupt("the record batch fails its checksum");
    }
    if ((header.getShort(ATTRIBUTES_AT) & ~(CODEC_BITS | TRANSACTIONAL_BIT)) != 0) {
      throw BadBatchException.invalid("a producer may not send control batches or LogAppendTime");
    }
    int lastDelta = header.getInt(LAST_DELTA_AT);
    if (count() < 1 || lastDelta != count() - 1) {
      throw BadBatchException.invalid(
          "the batch declares " + count() + " records, and the last offset delta " + lastDelta);
    }
    if (count() > RECORDS_MAX) {
      throw BadBatchException.tooLarge(count() + " records in a batch are over " + RECORDS_MAX);
    }
  }

  private static void checkRecord(RecordCursor record, int index) {
    if (record.offsetDelta != index) {
      throw BadBatchException.invalid(
          "record " + index + " has the offset delta " + record.offsetDelta);
    }
    if (record.timestampMs != NO_TIMESTAMP) {
      EventCheck.timestamp("a record's timestamp", record.timestampMs);
    }
    if (record.headerCount > RECORD_HEADERS_MAX) {
      throw BadBatchException.tooLarge("a record has over " + RECORD_HEADERS_MAX + " headers");
    }
  }

  private EventBatch stored(int openedBytes, long maxTimestampMs) {
    EventBatch.Builder batch =
        EventBatch.newBuilder()
            .setEncoding(BatchEncoding.BATCH_ENCODING_KAFKA)
            .setCompression(Compression.COMPRESSION_NONE)
            .setEventCount(count())
            .setUncompressedBytes(openedBytes)
            .setMaxTimestampUnixMs(maxTimestampMs)
            .setPayload(bytes);
    return batch.setCrc32C(BatchChecksum.of(batch)).build();
  }

  private ByteString records() {
    return bytes.substring(HEADER_BYTES);
  }

  private long baseTimestampMs() {
    return header.getLong(BASE_TIMESTAMP_AT);
  }

  /** The records of a stored batch. Those without a timestamp get the batch's largest one. */
  RecordCursor open(EventBatch stored) {
    int size = stored.getUncompressedBytes() - HEADER_BYTES;
    return cursor(KafkaCodecs.open(codec(), records(), size, size, bytes -> {}), stored);
  }

  private RecordCursor cursor(ByteString plain, EventBatch stored) {
    return new RecordCursor(plain, baseTimestampMs(), stored.getMaxTimestampUnixMs())
        .replacingTimestamps(stored.getLogAppendTime());
  }

  /**
   * The batch without its own compression, and without the removed records. The others keep their
   * bytes, and the header keeps its range of offsets and sequences.
   *
   * @param removed whether the record with an offset delta is removed
   */
  EventBatch uncompressed(EventBatch stored, IntPredicate removed) {
    ByteBuffer out = ByteBuffer.allocate(stored.getUncompressedBytes());
    bytes.substring(0, HEADER_BYTES).copyTo(out);
    int count = 0;
    long maxTimestampMs = 0;
    for (RecordCursor record = open(stored); record.next(); ) {
      if (!removed.test(record.offsetDelta)) {
        record.slice(record.start, record.end - record.start).copyTo(out);
        maxTimestampMs = Math.max(maxTimestampMs, record.timestampMs);
        count++;
      }
    }
    return uncompressed(out, count, maxTimestampMs);
  }

  private static EventBatch uncompressed(ByteBuffer out, int count, long maxTimestampMs) {
    out.putShort(ATTRIBUTES_AT, (short) 0).putLong(MAX_TIMESTAMP_AT, maxTimestampMs);
    ByteBuffer sealed = seal(out, count);
    return new KafkaBatch(UnsafeByteOperations.unsafeWrap(sealed))
        .stored(sealed.remaining(), maxTimestampMs);
  }

  /** The bytes of a stored batch, with its records in another codec. */
  ByteString inCodec(int other, EventBatch stored) {
    int size = stored.getUncompressedBytes() - HEADER_BYTES;
    ByteString records =
        KafkaCodecs.compress(other, KafkaCodecs.open(codec(), records(), size, size, any -> {}));
    ByteBuffer out = ByteBuffer.allocate(HEADER_BYTES + records.size());
    bytes.substring(0, HEADER_BYTES).concat(records).copyTo(out);
    out.putShort(ATTRIBUTES_AT, (short) ((header.getShort(ATTRIBUTES_AT) & ~CODEC_BITS) | other));
    return UnsafeByteOperations.unsafeWrap(seal(out, count()));
  }

  /** The bytes of each record of a stored batch. */
  List<ByteString> recordBytes(EventBatch stored) {
    List<ByteString> all = new ArrayList<>();
    for (RecordCursor record = open(stored); record.next(); ) {
      all.add(record.slice(record.start, record.end - record.start));
    }
    return all;
  }

  /**
   * An uncompressed batch of some of the records.
   *
   * @param from the offset delta that becomes 0
   * @param span how many offsets it covers
   */
  EventBatch part(EventBatch stored, ByteString records, int from, int span) {
    ByteBuffer out = ByteBuffer.allocate(HEADER_BYTES + records.size());
    bytes.substring(0, HEADER_BYTES).copyTo(out);
    int count = 0;
    long maxTimestampMs = 0;
    var record = new RecordCursor(records, baseTimestampMs(), stored.getMaxTimestampUnixMs());
    for (; record.next(); count++) {
      record.copyTo(out, record.offsetDelta - from);
      maxTimestampMs = Math.max(maxTimestampMs, record.timestampMs);
    }
    return uncompressed(out.putInt(LAST_DELTA_AT, span - 1), count, maxTimestampMs);
  }

  /** Completes a batch that was written up to the buffer's position, and flips the buffer. */
  static ByteBuffer seal(ByteBuffer batch, int count) {
    batch.flip().putInt(LENGTH_AT, batch.limit() - LEADER_EPOCH_AT).putInt(COUNT_AT, count);
    return batch.putInt(CRC_AT, crc(UnsafeByteOperations.unsafeWrap(batch)));
  }

  static int crc(ByteString batch) {
    CRC32C crc = new CRC32C();
    BatchChecksum.update(crc, batch.substring(ATTRIBUTES_AT));
    return (int) crc.getValue();
  }
}
