package io.flotilla.node.raft.group;

import com.google.protobuf.ByteString;
import io.flotilla.node.core.Applied;
import io.flotilla.node.model.RaftGroupChunk;
import io.flotilla.node.model.RaftGroupTotals;
import io.flotilla.proto.state.v1.CopyPlan;
import io.flotilla.proto.state.v1.CopyPosition;
import org.jspecify.annotations.Nullable;

/** Fetches a group's rows from another replica, for a rebuild. Implemented in a higher layer. */
public interface RebuildSource {

  /**
   * A request for rows.
   *
   * @param minIndex the rows must hold the effects of this entry
   * @param token identifies an interrupted stream to resume; 0 = none
   * @param afterChunk the last chunk that was received from that stream
   * @param position the events that this replica has
   */
  record Pull(long group, long minIndex, long token, long afterChunk, CopyPosition position) {}

  /** Receives the stream in order, on the fetching thread. An exception from it ends the stream. */
  interface Sink {
    /**
     * Called first.
     *
     * @param token the stream's token; if it differs from the requested one, the copy restarts
     * @param at the last entry that the rows include
     * @param members the group's configuration entry at that point, or a later one; may be empty
     * @param plan the answer to the position; null if the peer has ignored it, and sends all rows
     */
    void started(long token, Applied at, ByteString members, @Nullable CopyPlan plan);

    void chunk(RaftGroupChunk chunk);

    /**
     * Called last, with the sender's totals for the whole stream, including resumed parts.
     *
     * @param more the time did not suffice for all events
     */
    void ended(RaftGroupTotals totals, boolean more);
  }

  /**
   * Fetches a group's rows from a peer, and returns when the sink has received the end. Blocks as
   * long as there is progress. An interrupt cancels it.
   *
   * @throws RebuildSourceException if the peer rejects the request, or the stream breaks
   */
  void pull(String peerId, Pull pull, Sink sink);

  /** The peer cannot serve the rows now, or its stream was interrupted. */
  final class RebuildSourceException extends RuntimeException {
    public RebuildSourceException(String message, Throwable cause) {
      super(message, cause);
    }

    public RebuildSourceException(String message) {
      super(message);
    }
  }
}
