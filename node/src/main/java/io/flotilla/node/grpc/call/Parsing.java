package io.flotilla.node.grpc.call;

import com.google.common.io.ByteStreams;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.Marshaller;
import io.grpc.ServerCallHandler;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServiceDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Passes unparseable requests to the {@link FaultBarrier} as null, which rejects them with
 * INVALID_ARGUMENT. By default gRPC would end such a call as UNKNOWN, as if the node had failed.
 * Stateless.
 */
public final class Parsing {

  private static final Logger LOG = LoggerFactory.getLogger(Parsing.class);

  /** Why this thread's last message could not be parsed. Read immediately afterwards. */
  private static final ThreadLocal<@Nullable Status> FAULT = new ThreadLocal<>();

  private Parsing() {}

  /** The status for the call whose message this thread has just received as null. */
  static Status refusal() {
    Status fault = FAULT.get();
    FAULT.remove();
    return fault != null && fault.getCode() == Status.Code.RESOURCE_EXHAUSTED
        ? fault // The decompressed message is too large.
        : Status.INVALID_ARGUMENT;
  }

  /** Wraps the service's request parsing. Its handlers must be behind a {@link FaultBarrier}. */
  public static ServerServiceDefinition guarded(ServerServiceDefinition service) {
    return guarded(service, UnaryOperator.identity());
  }

  /** Like the other overload, but decompresses and parses at most {@code bytesMax} per request. */
  public static ServerServiceDefinition guarded(ServerServiceDefinition service, int bytesMax) {
    return guarded(service, stream -> ByteStreams.limit(stream, bytesMax));
  }

  private static ServerServiceDefinition guarded(
      ServerServiceDefinition service, UnaryOperator<InputStream> limit) {
    List<ServerMethodDefinition<?, ?>> methods = new ArrayList<>();
    ServiceDescriptor.Builder descriptor =
        ServiceDescriptor.newBuilder(service.getServiceDescriptor().getName())
            .setSchemaDescriptor(service.getServiceDescriptor().getSchemaDescriptor());
    for (ServerMethodDefinition<?, ?> method : service.getMethods()) {
      ServerMethodDefinition<?, ?> guarded = guarded(method, limit);
      methods.add(guarded);
      descriptor.addMethod(guarded.getMethodDescriptor());
    }
    ServerServiceDefinition.Builder result = ServerServiceDefinition.builder(descriptor.build());
    methods.forEach(result::addMethod);
    return result.build();
  }

  private static <Q, A> ServerMethodDefinition<Q, A> guarded(
      ServerMethodDefinition<Q, A> method, UnaryOperator<InputStream> limit) {
    MethodDescriptor<Q, A> before = method.getMethodDescriptor();
    MethodDescriptor<Q, A> after =
        before.toBuilder(
                new Requests<>(before.getRequestMarshaller(), limit),
                before.getResponseMarshaller())
            .build();
    ServerCallHandler<Q, A> handler = method.getServerCallHandler();
    return ServerMethodDefinition.create(after, handler);
  }

  private record Requests<Q>(Marshaller<Q> marshaller, UnaryOperator<InputStream> limit)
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
      try {
        return marshaller.parse(limit.apply(stream));
      } catch (StatusRuntimeException e) {
        LOG.debug("could not parse a request", e);
        FAULT.set(e.getStatus());
        return null;
      }
    }
  }
}
