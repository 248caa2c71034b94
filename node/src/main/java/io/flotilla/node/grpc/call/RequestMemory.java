package io.flotilla.node.grpc.call;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.WireFormat;
import io.flotilla.node.model.FlotillaException;
import io.grpc.Context;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Limits the heap that parsed requests take. Two bytes of a request can become an object of sixty
 * bytes, so the objects are counted before the request is parsed. A unary call keeps its request
 * until it ends, so the requests of all open unary calls have a common limit. Thread-safe.
 */
public final class RequestMemory {

  /** The limit for one request's objects. Enough for 10,000 events with 18 headers each. */
  private static final long OBJECT_BYTES_MAX = 32 << 20;

  // Estimated heap for each kind of field, without its content.
  private static final int MESSAGE_BYTES = 64;
  private static final int STRING_BYTES = 48;
  private static final int NUMBER_BYTES = 8;
  private static final int UNKNOWN_FIELD_BYTES = 512;

  /** Smaller requests are always admitted, so large ones cannot keep them out. */
  private static final long SMALL_BYTES_MAX = 16 << 10;

  private static final Duration RETRY_AFTER = Duration.ofMillis(200);

  private final long heldMax;
  private final AtomicLong held = new AtomicLong();

  /**
   * @param heldMax once the requests of open unary calls take this many bytes, more are rejected
   */
  public RequestMemory(long heldMax) {
    this.heldMax = heldMax;
  }

  /** Estimates the heap for the parsed request, in bytes. Rejects one with too many fields. */
  static long estimate(byte[] request, Descriptor type) throws IOException {
    long objects = objectBytes(CodedInputStream.newInstance(request), type);
    if (objects > OBJECT_BYTES_MAX) {
      throw FlotillaException.invalid(
          "the request has too many events, headers or other fields; split it into several");
    }
    return request.length + objects;
  }

  private static long objectBytes(CodedInputStream in, Descriptor type) throws IOException {
    long bytes = 0;
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      int wireType = WireFormat.getTagWireType(tag);
      if (wireType == WireFormat.WIRETYPE_START_GROUP
          || wireType == WireFormat.WIRETYPE_END_GROUP) {
        throw new InvalidProtocolBufferException("proto3 has no groups");
      }
      FieldDescriptor field = type.findFieldByNumber(WireFormat.getTagFieldNumber(tag));
      boolean delimited = wireType == WireFormat.WIRETYPE_LENGTH_DELIMITED;
      if (field != null && delimited && field.isPackable()) {
        int length = in.readRawVarint32();
        in.skipRawBytes(length);
        bytes += (long) length * NUMBER_BYTES;
      } else if (field == null || field.getLiteType().getWireType() != wireType) {
        in.skipField(tag);
        bytes += UNKNOWN_FIELD_BYTES;
      } else if (field.getType() == FieldDescriptor.Type.MESSAGE) {
        // No request contains its own type, so the recursion is shallow.
        int outer = in.pushLimit(in.readRawVarint32());
        bytes += MESSAGE_BYTES + objectBytes(in, field.getMessageType());
        in.popLimit(outer);
      } else {
        in.skipField(tag);
        bytes += delimited ? STRING_BYTES : NUMBER_BYTES;
      }
    }
    return bytes;
  }

  /** Counts a request until this thread's call ends. Throws THROTTLED if the limit is reached. */
  void holdUntilCallEnds(long bytes) {
    if (bytes <= SMALL_BYTES_MAX) {
      return;
    }
    if (held.getAndUpdate(now -> now < heldMax ? now + bytes : now) >= heldMax) {
      throw FlotillaException.throttled(
          "this node is holding too many large requests; send fewer at a time", RETRY_AFTER);
    }
    Context.current().addListener(ended -> held.addAndGet(-bytes), Runnable::run);
  }
}
