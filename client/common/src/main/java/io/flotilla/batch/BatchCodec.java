package io.flotilla.batch;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import io.flotilla.proto.types.v1.Compression;
import io.flotilla.proto.types.v1.ErrorReason;
import io.flotilla.proto.types.v1.Event;
import io.flotilla.proto.types.v1.EventBatch;
import io.flotilla.proto.types.v1.EventList;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntConsumer;

/**
 * Encodes, validates and decodes event batches. Stateless. Invalid input causes a {@link
 * BadBatchException} that names the value found and the limit. Memory use stays within the limits,
 * whatever sizes a batch declares.
 */
public final class BatchCodec {

  /** The minimum size of an event in a payload: its tag and its length. */
  private static final int EVENT_BYTES_MIN = 2;

  private BatchCodec() {}

  /** Throws if this process cannot use the compression. Call it before the first batch. */
  public static void require(Compression compression) {
    if (compression == Compression.COMPRESSION_ZSTD) {
      ZstdCode.require();
    }
  }

  /** Whether this process can decode zstd. The first call loads the native code. */
  public static boolean hasZstd() {
    return ZstdCode.isAvailable();
  }

  /** Compresses an uncompressed batch as its leader does. The payload may have any content. */
  public static EventBatch compressForStorage(EventBatch sent) {
    byte[] plain = sent.getPayload().toByteArray();
    EventBatch.Builder batch =
        sent.toBuilder()
            .setCompression(Compression.COMPRESSION_ZSTD)
            .setCompressedByLeader(true)
            .setPayload(
                PayloadCompression.compress(Compression.COMPRESSION_ZSTD, plain, plain.length));
    return batch.setCrc32C(BatchChecksum.of(batch)).build();
  }

  /** By how many bytes {@link #asSent} makes the batch larger. */
  public static int savedBytes(EventBatch stored) {
    return stored.getCompressedByLeader()
        ? stored.getUncompressedBytes() - stored.getPayload().size()
        : 0;
  }

  /** Undoes {@link #compressForStorage}. The caller has verified the checksum. */
  public static EventBatch asSent(EventBatch stored) {
    if (!stored.getCompressedByLeader()) {
      return stored;
    }
    EventBatch.Builder batch =
        stored.toBuilder()
            .setCompression(Compression.COMPRESSION_NONE)
            .clearCompressedByLeader()
            .setPayload(PayloadCompression.decompress(stored));
    return batch.setCrc32C(BatchChecksum.of(batch)).build();
  }

  /** Encodes events as a batch. The caller must set missing timestamps. */
  public static EventBatch encode(List<Event> events, Compression compression) {
    byte[] plain = EventList.newBuilder().addAllEvents(events).build().toByteArray();
    long maxTimestamp = 0;
    for (Event event : events) {
      maxTimestamp = Math.max(maxTimestamp, event.getTimestampUnixMs());
    }
    return encode(plain, plain.length, events.size(), maxTimestamp, compression);
  }

  /**
   * Builds a batch from serialised events.
   *
   * @param events holds an EventList in its first {@code length} bytes; must not be changed
   *     afterwards
   */
  public static EventBatch encode(
      byte[] events, int length, int count, long maxTimestamp, Compression compression) {
    EventBatch.Builder batch =
        EventBatch.newBuilder()
            .setCompression(compression)
            .setEventCount(count)
            .setUncompressedBytes(length)
            .setMaxTimestampUnixMs(maxTimestamp)
            .setPayload(PayloadCompression.compress(compression, events, length));
    return batch.setCrc32C(BatchChecksum.of(batch)).build();
  }

  /** Validates a batch before it is appended. Every reader can decode a batch that passes. */
  public static OpenedBatch check(EventBatch batch, BatchLimits limits) {
    int sent = batch.getPayload().size();
    checkHeader(batch, limits);
    if (sent > limits.batchBytesMax()) {
      throw BadBatchException.tooLarge(
          "payload of " + sent + " bytes is over " + limits.batchBytesMax());
    }
    checkCrc(batch);
    ByteString plain = PayloadCompression.decompress(batch);
    PayloadCheck events = new PayloadCheck(plain, batch.getEventCount(), limits).run();
    if (!events.allHaveTimestamps()) { // A reader that starts at a time would skip such events.
      throw BadBatchException.invalid("every event of an encoded batch needs timestamp_unix_ms");
    }
    if (events.maxTimestampMs() != batch.getMaxTimestampUnixMs()) {
      throw BadBatchException.corrupt(
          "the largest timestamp of the events is "
              + events.maxTimestampMs()
              + ", max_timestamp_unix_ms says "
              + batch.getMaxTimestampUnixMs());
    }
    return new OpenedBatch(
        batch, events.firstWithoutKey(), 0, () -> new EncodedEvents(plain, batch.getEventCount()));
  }

  /**
   * Decodes a stored batch, and throws if it does not match its header. The limits of an event do
   * not apply: they are for publishing, and Kafka's records have none.
   */
  public static List<Event> decode(EventBatch batch, BatchLimits limits) {
    if (KafkaBatch.isIn(batch)) {
      return List.copyOf(view(batch, limits));
    }
    CodedInputStream in = readablePayload(batch, limits, count -> {}).newCodedInput();
    in.enableAliasing(true);
    List<Event> events = new ArrayList<>(batch.getEventCount());
    try {
      while (in.readTag() != 0) {
        int end = in.pushLimit(in.readRawVarint32());
        events.add(LogAppendTime.of(batch, EncodedEvents.PARSER.parseFrom(in)));
        in.popLimit(end);
      }
    } catch (IOException e) {
      throw BadBatchException.corrupt(
          "event " + events.size() + " of the payload cannot be read: " + e.getMessage());
    }
    return events;
  }

  /**
   * Like {@link #decode}, but parses an event each time it is asked for. The list takes only the
   * uncompressed size, while a million headers of a batch take over 100 MB as objects.
   */
  public static List<Event> view(EventBatch batch, BatchLimits limits) {
    return view(batch, limits, count -> {});
  }

  /**
   * Like {@link #view}, for a caller that must have the heap for an event's headers.
   *
   * @param headers gets the most that an event of an event list has, and may throw
   */
  public static List<Event> view(EventBatch batch, BatchLimits limits, IntConsumer headers) {
    return KafkaBatch.isIn(batch)
        ? records(batch, true)
        : new EncodedEvents(readablePayload(batch, limits, headers), batch.getEventCount(), batch);
  }

  /**
   * Like {@link #view}, for code that needs no headers. Those of Kafka's records are left out,
   * because their number has no limit. An event list must be within the limits.
   */
  public static List<Event> outline(EventBatch batch, BatchLimits limits) {
    return KafkaBatch.isIn(batch)
        ? records(batch, false)
        : new EncodedEvents(checkedPayload(batch, limits), batch.getEventCount(), batch);
  }

  /** An event of an {@link #outline}, with its headers. */
  public static Event withHeaders(List<Event> outline, int index) {
    return outline instanceof RecordEvents all ? all.withHeaders(index) : outline.get(index);
  }

  /** How many headers an {@link #outline} leaves out of an event. Creates none of them. */
  public static int omittedHeaders(List<Event> outline, int index) {
    return outline instanceof RecordEvents all ? all.headerCount(index) : 0;
  }

  private static List<Event> records(EventBatch batch, boolean withHeaders) {
    checkCrc(batch);
    return new RecordEvents(KafkaBatch.in(batch).open(batch), batch.getEventCount(), withHeaders);
  }

  private static ByteString readablePayload(
      EventBatch batch, BatchLimits limits, IntConsumer headers) {
    BatchLimits wide = limits.forReaders();
    checkHeader(batch, wide);
    checkCrc(batch);
    ByteString plain = PayloadCompression.decompress(batch);
    headers.accept(
        new PayloadCheck(plain, batch.getEventCount(), wide).withAnyNames().run().mostHeaders());
    return plain;
  }

  static ByteString checkedPayload(EventBatch batch, BatchLimits limits) {
    checkHeader(batch, limits);
    checkCrc(batch);
    ByteString plain = PayloadCompression.decompress(batch);
    // Validate before allocating: a few bytes can declare millions of events or headers.
    new PayloadCheck(
            plain, batch.getEventCount(), limits.withBatchBytesMax(limits.uncompressedBytesMax()))
        .run();
    return plain;
  }

  /** Validates an event before it is published. */
  public static void checkEvent(Event event, BatchLimits limits) {
    EventCheck.check(event, limits);
  }

  /** Whether the batch matches its checksum. */
  public static boolean crcMatches(EventBatch batch) {
    return BatchChecksum.of(batch) == batch.getCrc32C();
  }

  private static void checkHeader(EventBatch batch, BatchLimits limits) {
    if (batch.getEncodingValue() != 0) {
      throw BadBatchException.invalid("encoding " + batch.getEncodingValue() + " is not known");
    }
    switch (batch.getCompression()) {
      case COMPRESSION_NONE, COMPRESSION_ZSTD, COMPRESSION_LZ4 -> {}
      case COMPRESSION_UNSPECIFIED, UNRECOGNIZED ->
          throw new BadBatchException(
              ErrorReason.ERROR_REASON_UNKNOWN_COMPRESSION,
              "compression "
                  + batch.getCompressionValue()
                  + " is not known: use none, zstd or lz4");
    }
    int count = batch.getEventCount();
    if (count < 1 || count > limits.eventsMax()) {
      throw BadBatchException.invalid(
          "event_count " + count + " is not between 1 and " + limits.eventsMax());
    }
    EventCheck.timestamp("max_timestamp_unix_ms", batch.getMaxTimestampUnixMs());
    checkSizes(batch, limits);
  }

  private static void checkSizes(EventBatch batch, BatchLimits limits) {
    int sent = batch.getPayload().size();
    int plain = batch.getUncompressedBytes();
    if (plain > limits.uncompressedBytesMax()) {
      throw BadBatchException.tooLarge(
          "uncompressed_bytes " + plain + " is over " + limits.uncompressedBytesMax());
    }
    if (sent == 0) {
      throw BadBatchException.corrupt("the payload is empty");
    }
    if (plain < batch.getEventCount() * EVENT_BYTES_MIN) {
      throw BadBatchException.corrupt(
          "uncompressed_bytes " + plain + " cannot hold " + batch.getEventCount() + " events");
    }
    if (batch.getCompression() == Compression.COMPRESSION_NONE && sent != plain) {
      throw BadBatchException.corrupt(
          "payload has " + sent + " bytes, uncompressed_bytes says " + plain);
    }
  }

  static void checkCrc(EventBatch batch) {
    int found = BatchChecksum.of(batch);
    if (found != batch.getCrc32C()) {
      throw BadBatchException.corrupt(
          String.format(
              "CRC-32C of the batch is %08x, its header says %08x", found, batch.getCrc32C()));
    }
  }
}
