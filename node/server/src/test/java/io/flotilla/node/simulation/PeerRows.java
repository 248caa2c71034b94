package io.flotilla.node.simulation;

import com.google.protobuf.ByteString;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.model.RaftGroupChunk;
import io.flotilla.node.model.RaftGroupTotals;
import io.flotilla.node.partition.ExportDoor;
import io.flotilla.node.partition.RaftGroupExport;
import io.flotilla.node.raft.group.RebuildSource;
import io.flotilla.node.store.Snapshot;
import io.flotilla.node.store.Table;
import io.flotilla.proto.types.v1.ErrorReason;

/** A peer's rows of a group, in chunks, as gRPC would deliver them. Confined to one thread. */
final class PeerRows implements RebuildSource {

  /** Small, so that a table needs several chunks. */
  private static final int CHUNK_BYTES = 4 << 10;

  /** The node that pulls the rows has died. */
  static final class NodeDied extends RuntimeException {}

  /** The peer lacks events that the node has copied from another one. */
  static final class Behind extends RuntimeException {}

  private final SimNode peer;
  private final Replica replica;
  private final Build build;
  private final int chunksMax;
  private int chunks;

  PeerRows(SimNode peer, Replica replica, Build build, int chunksMax) {
    this.peer = peer;
    this.replica = replica;
    this.build = build;
    this.chunksMax = chunksMax;
  }

  @Override
  public void pull(String peerId, Pull pull, Sink sink) {
    Snapshot snapshot = peer.store().snapshot();
    RaftGroupExport export;
    try {
      export = ExportDoor.open(replica.group, replica.applied(), snapshot, pull.position());
    } catch (FlotillaException e) {
      snapshot.close();
      throw e.reason() == ErrorReason.ERROR_REASON_OFFSET_NOT_AVAILABLE ? new Behind() : e;
    }
    try {
      sink.started(export.token(), export.at(), ByteString.EMPTY, export.plan());
      RaftGroupTotals totals = RaftGroupTotals.NONE;
      RaftGroupChunk chunk = export.next(export.reader(), CHUNK_BYTES);
      while (chunk != null) {
        if (chunks++ >= chunksMax) {
          throw new NodeDied();
        }
        if (build.exports(Table.valueOf(chunk.table()))) {
          RaftGroupChunk sent =
              RaftGroupChunk.of(
                  totals.chunks() + 1, chunk.table(), chunk.partition(), chunk.block());
          sink.chunk(sent);
          totals = totals.plus(sent);
        }
        chunk = export.next(export.reader(), CHUNK_BYTES);
      }
      sink.ended(totals, export.hasMore());
    } finally {
      ExportDoor.close(export);
    }
  }
}
