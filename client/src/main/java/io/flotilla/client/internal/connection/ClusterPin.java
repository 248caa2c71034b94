package io.flotilla.client.internal.connection;

import io.flotilla.proto.types.v1.ErrorReason;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall;
import io.grpc.ForwardingClientCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.net.ConnectException;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Binds a client to the first cluster that responds. Every later call names that cluster, and nodes
 * of any other reject it. So nothing that the client remembers is used in another cluster.
 *
 * <p>Another cluster may have taken over the address of a single node. Such a server counts as
 * unreachable. WRONG_CLUSTER reaches the caller only when all known servers have reported it.
 * Thread-safe.
 */
final class ClusterPin implements ClientInterceptor {

  private static final Logger LOG = LoggerFactory.getLogger(ClusterPin.class);
  private static final Metadata.Key<String> CLUSTER =
      Metadata.Key.of("flotilla-cluster", Metadata.ASCII_STRING_MARSHALLER);

  private final Supplier<List<Address>> servers;
  private final AtomicReference<String> clusterId = new AtomicReference<>("");
  private final Set<String> foreign = ConcurrentHashMap.newKeySet();

  ClusterPin(Supplier<List<Address>> servers) {
    this.servers = servers;
  }

  @Override
  public <Q, A> ClientCall<Q, A> interceptCall(
      MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
    return new ForwardingClientCall.SimpleForwardingClientCall<>(next.newCall(method, options)) {
      @Override
      public void start(Listener<A> listener, Metadata headers) {
        String expected = Objects.requireNonNull(clusterId.get());
        if (!expected.isEmpty()) {
          headers.put(CLUSTER, expected);
        }
        super.start(new Responses<>(listener, next.authority()), headers);
      }
    };
  }

  private final class Responses<A>
      extends ForwardingClientCallListener.SimpleForwardingClientCallListener<A> {

    private final String server;

    Responses(ClientCall.Listener<A> listener, String server) {
      super(listener);
      this.server = server;
    }

    @Override
    public void onHeaders(Metadata headers) {
      String found = Objects.requireNonNullElse(headers.get(CLUSTER), "");
      if (!found.isEmpty()) {
        String own = clusterId.updateAndGet(known -> known.isEmpty() ? found : known);
        if (!found.equals(own)) { // The call began before the first response. gRPC cancels it.
          throw new IllegalStateException(server + " belongs to cluster " + found + ", not " + own);
        }
        foreign.remove(server);
      }
      super.onHeaders(headers);
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      if (status.getCode() == Status.Code.FAILED_PRECONDITION
          && CallErrors.read(status, trailers).is(ErrorReason.ERROR_REASON_WRONG_CLUSTER)
          && !areAllForeign(status)) {
        super.onClose(
            Status.UNAVAILABLE.withCause(new ConnectException(status.getDescription())),
            new Metadata());
      } else {
        super.onClose(status, trailers);
      }
    }

    private boolean areAllForeign(Status rejection) {
      List<String> all = servers.get().stream().map(Address::toString).toList();
      foreign.retainAll(all);
      if (foreign.add(server)) {
        LOG.warn("cannot use server {}: {}", server, rejection.getDescription());
      }
      return foreign.containsAll(all);
    }
  }
}
