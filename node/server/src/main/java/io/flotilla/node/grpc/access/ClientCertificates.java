package io.flotilla.node.grpc.access;

import io.flotilla.node.security.AuthenticatedUser;
import io.flotilla.node.security.NodeSecurity;
import io.flotilla.node.security.PeerCertificate;
import io.grpc.Attributes;
import io.grpc.Grpc;
import io.grpc.ServerCall;
import io.grpc.ServerTransportFilter;
import org.jspecify.annotations.Nullable;

/**
 * Records which certificate each connection presented: a node's, a user's, or none. Runs on event
 * loops; thread-safe.
 */
final class ClientCertificates extends ServerTransportFilter {

  private static final Attributes.Key<Boolean> NODE = Attributes.Key.create("flotilla-node");
  private static final Attributes.Key<String> USER = Attributes.Key.create("flotilla-user");

  private final NodeSecurity security;

  ClientCertificates(NodeSecurity security) {
    this.security = security;
  }

  static boolean isNode(ServerCall<?, ?> call) {
    return call.getAttributes().get(NODE) != null;
  }

  /** The user's name; null if the connection has no user certificate. */
  static @Nullable String user(ServerCall<?, ?> call) {
    return call.getAttributes().get(USER);
  }

  @Override
  public Attributes transportReady(Attributes attributes) {
    PeerCertificate shown =
        PeerCertificate.of(security, attributes.get(Grpc.TRANSPORT_ATTR_SSL_SESSION));
    if (shown.node()) {
      return attributes.toBuilder().set(NODE, true).build();
    }
    AuthenticatedUser user = shown.user();
    return user == null ? attributes : attributes.toBuilder().set(USER, user.name()).build();
  }
}
