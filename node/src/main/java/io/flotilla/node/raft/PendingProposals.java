package io.flotilla.node.raft;

import com.google.protobuf.ByteString;
import io.flotilla.node.raft.group.ProposalException;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.protocol.ClientInvocationId;
import org.apache.ratis.protocol.RaftClientRequest;

/**
 * Entries that this replica proposed as the leader and has not applied yet. They stay here when
 * leadership is lost, because the next leader may still commit them. Terms never decrease along a
 * log (Raft, section 5.3), so once an entry of a later term is applied, the missing ones will never
 * be. Thread-safe; bounded by the requests that Ratis allows in flight.
 */
final class PendingProposals {

  /** A term that no entry reaches: its proposal is never called lost. */
  static final long TERM_NOT_KNOWN = Long.MAX_VALUE;

  private record Open(Proposal proposal, long term) {}

  private final Map<ClientInvocationId, Open> open = new ConcurrentHashMap<>();
  private volatile boolean closed;

  /** The newest term of what was applied. Written by the thread that applies. */
  private long reached;

  /**
   * A request is about to enter the log.
   *
   * @param term the entry's
   */
  void append(RaftClientRequest request, long term) {
    if (request.getMessage() instanceof Proposal proposal) {
      proposal.append();
      open.put(ClientInvocationId.valueOf(request), new Open(proposal, term));
      if (closed) {
        close();
      }
    }
  }

  /** An entry has been applied. On the thread that applies. */
  void applied(StateMachineLogEntryProto entry, ByteString outcome) {
    Open mine = open.remove(ClientInvocationId.valueOf(entry));
    if (mine != null) {
      mine.proposal.applied(outcome);
    }
  }

  /** An entry of this term, of whatever kind, has been applied. On the thread that applies. */
  void reached(long term) {
    if (term > reached) {
      reached = term;
      open.values().removeIf(each -> each.term < term && lost(each));
    }
  }

  private static boolean lost(Open each) {
    each.proposal.failed(
        ProposalException.Kind.NOT_LEADER,
        "another leader came before the entry was on a majority; it is not in the log",
        null);
    return true;
  }

  /** Nothing more is applied here. */
  void close() {
    closed = true;
    open.values()
        .removeIf(
            each -> {
              each.proposal.failed(
                  ProposalException.Kind.UNKNOWN,
                  "the replica was closed while the entry was in flight",
                  null);
              return true;
            });
  }

  int size() {
    return open.size();
  }
}
