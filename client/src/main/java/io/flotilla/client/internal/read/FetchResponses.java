package io.flotilla.client.internal.read;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.UnsafeByteOperations;
import io.flotilla.proto.v1.ConsumerServiceGrpc;
import io.flotilla.proto.v1.FetchStreamRequest;
import io.flotilla.proto.v1.FetchStreamResponse;
import io.grpc.KnownLength;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;

/**
 * Parses the responses of a FetchStream with one copy of their bytes. The generated parser copies
 * each payload a second time. The batches of a response share one array. Stateless.
 */
final class FetchResponses implements MethodDescriptor.Marshaller<FetchStreamResponse> {
  private static final MethodDescriptor<FetchStreamRequest, FetchStreamResponse> GENERATED =
      ConsumerServiceGrpc.getFetchStreamMethod();

  /** FetchStream with this parser. */
  static final MethodDescriptor<FetchStreamRequest, FetchStreamResponse> METHOD =
      GENERATED.toBuilder().setResponseMarshaller(new FetchResponses()).build();

  private FetchResponses() {}

  @Override
  public InputStream stream(FetchStreamResponse response) {
    return GENERATED.streamResponse(response);
  }

  @Override
  public FetchStreamResponse parse(InputStream stream) {
    if (!(stream instanceof KnownLength)) { // A proxy has compressed the message.
      return GENERATED.parseResponse(stream);
    }
    try {
      byte[] bytes = new byte[stream.available()];
      new DataInputStream(stream).readFully(bytes);
      CodedInputStream in = UnsafeByteOperations.unsafeWrap(bytes).newCodedInput();
      in.enableAliasing(true);
      return FetchStreamResponse.parseFrom(in);
    } catch (IOException e) {
      throw Status.INTERNAL
          .withDescription("the response is not a message of the protocol")
          .withCause(e)
          .asRuntimeException();
    }
  }
}
