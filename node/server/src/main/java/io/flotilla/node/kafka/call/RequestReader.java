package io.flotilla.node.kafka.call;

import io.flotilla.kafka.wire.protocol.ByteBufferAccessor;
import java.nio.ByteBuffer;
import java.util.function.LongConsumer;

/**
 * Reads a request, and charges the heap of its objects before they exist. A byte of a frame can
 * become dozens as an object. Not thread-safe.
 */
final class RequestReader extends ByteBufferAccessor {
  /** The most elements of an array. Kafka's hash tables take quadratic time for equal keys. */
  static final int ELEMENTS_MAX = 10_000;

  /** The estimated heap of a field with its part of an object, a list and a response. */
  private static final int FIELD_BYTES = 128;

  private static final int STEP_BYTES = 16 << 10;

  private final LongConsumer reserve;
  private long unchargedBytes;

  /**
   * @param reserve charges bytes, or throws
   */
  RequestReader(ByteBuffer frame, LongConsumer reserve) {
    super(frame);
    this.reserve = reserve;
  }

  private void charge(long bytes) {
    unchargedBytes += bytes;
    if (unchargedBytes > STEP_BYTES) {
      reserve.accept(unchargedBytes);
      unchargedBytes = 0;
    }
  }

  /** Kafka's parsers use this only to check the length of an array. */
  @Override
  public int remaining() {
    return Math.min(super.remaining(), ELEMENTS_MAX);
  }

  @Override
  public short readShort() {
    charge(FIELD_BYTES);
    return super.readShort();
  }

  @Override
  public int readInt() {
    charge(FIELD_BYTES);
    return super.readInt();
  }

  @Override
  public int readUnsignedVarint() {
    charge(FIELD_BYTES);
    return super.readUnsignedVarint();
  }

  @Override
  public byte[] readArray(int size) {
    charge(3L * Math.min(size, super.remaining())); // The array, and a string made of it.
    return super.readArray(size);
  }
}
