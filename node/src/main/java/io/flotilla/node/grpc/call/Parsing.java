package io.flotilla.node.grpc.call;

import com.google.common.io.ByteStreams;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Message;
import com.google.protobuf.UnsafeByteOperations;
import io.flotilla.node.model.FlotillaException;
import io.grpc.KnownLength;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.Marshaller;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServiceDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Parses requests within the limits of {@link RequestMemory}. Passes a rejected request to the
 * {@link FaultBarrier} as null, which then ends the call with the reason. By default gRPC would end
 * such a call as UNKNOWN, as if the node had failed. Stateless.
 */
public final class Parsing {

  private static final Logger LOG = LoggerFactory.getLogger(Parsing.class);

  /** The services that only nodes call. Clients' requests must not throttle them. */
  private static final String BETWEEN_NODES = "flotilla.internal.";

  /** Why this thread's last message was not parsed. Read immediately afterwards. */
  private static final ThreadLocal<@Nullable Exception> FAULT = new ThreadLocal<>();

  private Parsing() {}

  /**
   * Why this thread has just received a message as null: a {@link FlotillaException}, or gRPC's own
   * error for a message that is too large when it is decompressed.
   */
  static RuntimeException refusal() {
    Exception fault = FAULT.get();
    FAULT.remove();
    if (fault instanceof FlotillaException refusal) {
      return refusal;
    }
    return fault instanceof StatusRuntimeException grpc
            && grpc.getStatus().getCode() == Status.Code.RESOURCE_EXHAUSTED
        ? grpc
        : FlotillaException.invalid("the request is not a message of the protocol");
  }

  /** Wraps the service's request parsing. Its handlers must be behind a {@link FaultBarrier}. */
  public static ServerServiceDefinition guarded(
      ServerServiceDefinition service, RequestMemory memory) {
    boolean internal = service.getServiceDescriptor().getName().startsWith(BETWEEN_NODES);
    return guarded(service, Integer.MAX_VALUE, internal ? null : memory);
  }

  /** For services with small requests: decompresses and parses at most {@code bytesMax} of each. */
  public static ServerServiceDefinition guarded(ServerServiceDefinition service, int bytesMax) {
    return guarded(service, bytesMax, null);
  }

  private static ServerServiceDefinition guarded(
      ServerServiceDefinition service, int bytesMax, @Nullable RequestMemory memory) {
    List<ServerMethodDefinition<?, ?>> methods = new ArrayList<>();
    ServiceDescriptor.Builder descriptor =
        ServiceDescriptor.newBuilder(service.getServiceDescriptor().getName())
            .setSchemaDescriptor(service.getServiceDescriptor().getSchemaDescriptor());
    for (ServerMethodDefinition<?, ?> method : service.getMethods()) {
      ServerMethodDefinition<?, ?> guarded = guarded(method, bytesMax, memory);
      methods.add(guarded);
      descriptor.addMethod(guarded.getMethodDescriptor());
    }
    ServerServiceDefinition.Builder result = ServerServiceDefinition.builder(descriptor.build());
    methods.forEach(result::addMethod);
    return result.build();
  }

  private static <Q, A> ServerMethodDefinition<Q, A> guarded(
      ServerMethodDefinition<Q, A> method, int bytesMax, @Nullable RequestMemory memory) {
    MethodDescriptor<Q, A> before = method.getMethodDescriptor();
    Requests<Q> requests =
        new Requests<>(
            (PrototypeMarshaller<Q>) before.getRequestMarshaller(),
            bytesMax,
            before.getType().clientSendsOneMessage() ? memory : null);
    return ServerMethodDefinition.create(
        before.toBuilder(requests, before.getResponseMarshaller()).build(),
        method.getServerCallHandler());
  }

  /**
   * @param memory counts each request until its call ends; null if requests are not counted
   */
  private record Requests<Q>(
      PrototypeMarshaller<Q> marshaller, int bytesMax, @Nullable RequestMemory memory)
      implements Marshaller<@Nullable Q> {

    @Override
    public InputStream stream(@Nullable Q request) {
      if (request == null) {
        throw new IllegalArgumentException("a request that did not parse cannot be sent");
      }
      return marshaller.stream(request);
    }

    @Override
    public @Nullable Q parse(InputStream stream) {
      Message type = (Message) Objects.requireNonNull(marshaller.getMessagePrototype());
      try {
        byte[] bytes = read(stream);
        long heapBytes = RequestMemory.estimate(bytes, type.getDescriptorForType());
        if (memory != null) {
          memory.holdUntilCallEnds(heapBytes);
        }
        CodedInputStream in = UnsafeByteOperations.unsafeWrap(bytes).newCodedInput();
        in.enableAliasing(true); // Payloads are not copied again.
        return marshaller.getMessageClass().cast(type.getParserForType().parseFrom(in));
      } catch (IOException | StatusRuntimeException | FlotillaException e) {
        LOG.debug("could not parse a request", e);
        FAULT.set(e);
        return null;
      }
    }

    private byte[] read(InputStream stream) throws IOException {
      if (!(stream instanceof KnownLength)) {
        return stream.readNBytes(bytesMax);
      }
      byte[] bytes = new byte[Math.min(stream.available(), bytesMax)];
      ByteStreams.readFully(stream, bytes);
      return bytes;
    }
  }
}
