package io.flotilla.node.coordinator.group;

import io.flotilla.node.model.FlotillaException;
import io.flotilla.proto.internal.v1.OpenSessionResponse;

/**
 * The connection to a member, through the node that serves it. Called on flotilla-coordinator, so
 * implementations must not block.
 */
public interface MemberLink {

  void send(OpenSessionResponse news);

  /** Ends the session. Nothing is sent afterwards. */
  void end(FlotillaException why);
}
