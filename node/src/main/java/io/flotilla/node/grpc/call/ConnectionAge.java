package io.flotilla.node.grpc.call;

import io.grpc.Attributes;
import io.grpc.ServerTransportFilter;

/** Notes when each connection began, for the streams on it. On event loops; stateless. */
public final class ConnectionAge extends ServerTransportFilter {

  /** By the monotonic clock. */
  static final Attributes.Key<Long> BEGAN_NANOS = Attributes.Key.create("flotilla-began-nanos");

  @Override
  public Attributes transportReady(Attributes attributes) {
    return attributes.toBuilder().set(BEGAN_NANOS, System.nanoTime()).build();
  }
}
