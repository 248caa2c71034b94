package io.flotilla.node.backup.format;

import static com.google.protobuf.WireFormat.WIRETYPE_END_GROUP;
import static com.google.protobuf.WireFormat.WIRETYPE_LENGTH_DELIMITED;
import static com.google.protobuf.WireFormat.WIRETYPE_START_GROUP;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.WireFormat;
import io.flotilla.node.config.HeapShare;
import java.io.IOException;

/**
 * Estimates the heap that a message will take, before it is parsed. Two bytes can become a Java
 * object, so a limit on the size does not keep a forged message from filling the heap. Pure.
 */
final class HeapCost {

  /** The limit for one object. A segment of the smallest batches takes about half of 80 MiB. */
  static final int MAX = (int) Math.max(80 << 20, Math.min(1 << 30, HeapShare.RESTORE.bytes()));

  private static final int MESSAGE_BYTES = 80;
  private static final int STRING_BYTES = 40;
  private static final int UNKNOWN_FIELD_BYTES = 256;

  private HeapCost() {}

  /** Includes the serialized message, and stops above {@link #MAX}. Throws if that is malformed. */
  static long of(ByteString message, Descriptor type) throws IOException {
    return message.size() + fields(message.newCodedInput(), type);
  }

  private static long fields(CodedInputStream in, Descriptor type) throws IOException {
    long bytes = 0;
    while (bytes <= MAX && !in.isAtEnd()) {
      int tag = in.readTag();
      FieldDescriptor field = type.findFieldByNumber(WireFormat.getTagFieldNumber(tag));
      int wire = WireFormat.getTagWireType(tag);
      if (wire == WIRETYPE_START_GROUP || wire == WIRETYPE_END_GROUP) {
        throw new InvalidProtocolBufferException("no version writes groups");
      } else if (field != null && wire == WIRETYPE_LENGTH_DELIMITED) {
        bytes += delimited(in, field);
      } else {
        in.skipField(tag);
        boolean known = field != null && wire == field.getLiteType().getWireType();
        bytes += !known ? UNKNOWN_FIELD_BYTES : field.isRepeated() ? Long.BYTES : 0;
      }
    }
    return bytes;
  }

  private static long delimited(CodedInputStream in, FieldDescriptor field) throws IOException {
    int length = in.readRawVarint32();
    if (field.getType() == FieldDescriptor.Type.MESSAGE) {
      int outer = in.pushLimit(length);
      long bytes = MESSAGE_BYTES + fields(in, field.getMessageType());
      in.popLimit(outer);
      return bytes;
    }
    in.skipRawBytes(length);
    return switch (field.getType()) {
      case BYTES -> STRING_BYTES; // It shares the object's bytes.
      case STRING -> STRING_BYTES + 2L * length;
      case INT32, UINT32 -> field.isPackable() ? 6L * length : UNKNOWN_FIELD_BYTES; // Arrays grow.
      default -> field.isPackable() ? (long) Long.BYTES * length : UNKNOWN_FIELD_BYTES;
    };
  }
}
