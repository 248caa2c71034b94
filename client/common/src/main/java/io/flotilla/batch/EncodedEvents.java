package io.flotilla.batch;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.DiscardUnknownFieldsParser;
import com.google.protobuf.Parser;
import io.flotilla.proto.types.v1.Event;
import io.flotilla.proto.types.v1.EventBatch;
import java.io.IOException;
import java.util.AbstractList;
import java.util.RandomAccess;

/**
 * The events of a payload that {@link PayloadCheck} has accepted. Each {@link #get} parses one
 * event, whose key and value share the payload's array. Immutable.
 */
final class EncodedEvents extends AbstractList<Event> implements RandomAccess {

  /** An unknown field of two bytes would become hundreds of bytes of objects. */
  static final Parser<Event> PARSER = DiscardUnknownFieldsParser.wrap(Event.parser());

  private final EventBatch header;
  private final ByteString plain;
  private final int[] begins;
  private final int[] ends;

  EncodedEvents(ByteString plain, int count) {
    this(plain, count, EventBatch.getDefaultInstance());
  }

  /** The events get the header's time if it has a {@link LogAppendTime}. */
  EncodedEvents(ByteString plain, int count, EventBatch header) {
    this.header = header;
    this.plain = plain;
    this.begins = new int[count];
    this.ends = new int[count];
    CodedInputStream in = plain.newCodedInput();
    try {
      for (int i = 0; in.readTag() != 0; i++) {
        int size = in.readRawVarint32();
        begins[i] = in.getTotalBytesRead();
        ends[i] = begins[i] + size;
        in.skipRawBytes(size);
      }
    } catch (IOException e) {
      throw BadBatchException.corrupt("the payload cannot be read: " + e.getMessage());
    }
  }

  /** The serialised event, without tag and length. */
  ByteString bytes(int index) {
    return plain.substring(begins[index], ends[index]);
  }

  @Override
  public Event get(int index) {
    CodedInputStream in = bytes(index).newCodedInput();
    in.enableAliasing(true);
    try {
      return LogAppendTime.of(header, PARSER.parseFrom(in));
    } catch (IOException e) {
      throw BadBatchException.corrupt(
          "event " + index + " of the payload cannot be read: " + e.getMessage());
    }
  }

  @Override
  public int size() {
    return begins.length;
  }
}
