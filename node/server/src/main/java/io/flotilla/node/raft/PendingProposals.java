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
 * log (Raft, section 5.3). So once an entry of a later term is applied, pending proposals of
 * earlier terms will never be applied. Thread-safe; bounded by the requests that Ratis allows in
 * flight.
 */
final class PendingProposals {

  /** A term that no entry reaches, so a proposal with it is never reported as lost. */
  static final long TERM_NOT_KNOWN = Long.MAX_VALUE;

  private record Open(Proposal proposal, long term) {}

  private final Map<ClientInvocationId, Open> open = new ConcurrentHashMap<>();
  private volatile boolean closed;

  /** The highest term of any applied entry. Written by the apply thread. */
  private long reached;

  /**
   * Registers a request that is about to be appended to the log.
   *
   * @param term the entry's term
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

  /** Completes the proposal of an applied entry. Called on the apply thread. */
  void applied(StateMachineLogEntryProto entry, ByteString outcome) {
    Open mine = open.remove(ClientInvocationId.valueOf(entry));
    if (mine != null) {
      mine.proposal.applied(outcome);
    }
  }

  /** Called on the apply thread after an entry of this term, of any kind, has been applied. */
  void reached(long term) {
    if (term > reached) {
      reached = term;
      open.values().removeIf(each -> each.term < term && lost(each));
    }
  }

  private static boolean lost(Open each) {
    each.proposal.failed(
        ProposalException.Kind.NOT_LEADER,
        "the leader changed before the entry reached a majority; it is not in the log",
        null);
    return true;
  }

  /** Fails all pending proposals, because this replica applies no more entries. */
  void close() {
    closed = true;
    abandon("the replica was closed");
  }

  /** Fails the proposals that are pending now. The next leader may still commit them. */
  void abandon(String why) {
    open.values()
        .removeIf(
            each -> {
              each.proposal.failed(
                  ProposalException.Kind.UNKNOWN, why + " while the entry was in flight", null);
              return true;
            });
  }

  int size() {
    return open.size();
  }
}
