package io.flotilla.node.router;

import io.flotilla.node.config.ClusterNode;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.net.Payer;
import io.flotilla.node.raft.group.AddressBook;
import io.flotilla.proto.internal.v1.PeerServiceGrpc;
import io.flotilla.proto.internal.v1.PeerServiceGrpc.PeerServiceFutureStub;
import io.flotilla.proto.types.v1.ErrorReason;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ClientInterceptors;
import io.grpc.Context;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The channels to the client ports of nodes, by node id. Thread-safe. */
public record NodeChannels(AddressBook addresses, PeerChannels channels) {

  /** The connection that this node's own calls share. */
  public ManagedChannel to(int node) {
    ClusterNode at = address(node);
    return channels.to(at.host(), at.grpcPort());
  }

  /** The connection for the calls that a user causes; without a payer, the shared one. */
  public Channel to(int node, @Nullable Payer payer) {
    ClusterNode at = address(node);
    return payer == null ? to(node) : channels.to(at.host(), at.grpcPort(), payer);
  }

  /** Like {@link #to(int, Payer)}, for calls that must outlive the call that starts them. */
  public Channel detached(int node, @Nullable Payer payer) {
    return ClientInterceptors.intercept(
        to(node, payer),
        new ClientInterceptor() {
          @Override
          public <Q, A> ClientCall<Q, A> interceptCall(
              MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
            Context caller = Context.ROOT.attach();
            try {
              return next.newCall(method, options);
            } finally {
              Context.ROOT.detach(caller);
            }
          }
        });
  }

  /** A stub for unary calls to a node's PeerService. */
  public PeerServiceFutureStub peer(int node, @Nullable Payer payer) {
    return PeerServiceGrpc.newFutureStub(to(node, payer));
  }

  /** The addresses of all nodes, in the format of the configuration. */
  public List<String> all() {
    return addresses.nodes().stream()
        .map(addresses::of)
        .filter(Objects::nonNull)
        .map(ClusterNode::toString)
        .toList();
  }

  /** A new connection, on which no other call can be delayed. The caller closes it. */
  public ManagedChannel open(int node) {
    ClusterNode at = address(node);
    return channels.separate(at.host(), at.grpcPort());
  }

  /** The number of nodes with a known address. Some may not have registered yet. */
  public int knownNodes() {
    return addresses.nodes().size();
  }

  public ClusterNode address(int node) {
    ClusterNode at = addresses.of(node);
    if (at == null) {
      throw new FlotillaException(
          ErrorReason.ERROR_REASON_NODE_UNREACHABLE, "node " + node + " is not known here");
    }
    return at;
  }
}
