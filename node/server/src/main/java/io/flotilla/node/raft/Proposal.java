package io.flotilla.node.raft;

import com.google.protobuf.ByteString;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.raft.group.ProposalException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.exceptions.LeaderNotReadyException;
import org.apache.ratis.protocol.exceptions.LeaderSteppingDownException;
import org.apache.ratis.protocol.exceptions.ResourceUnavailableException;
import org.jspecify.annotations.Nullable;

/**
 * An in-flight proposal and its result. Ratis does not report every result: when leadership is lost
 * it answers "not leader" for all proposals in flight, although the next leader commits most of
 * them. Thread-safe.
 */
final class Proposal implements Message {

  /**
   * How long to wait for the outcome after leadership was lost. The next leader's first entry
   * decides it, one election later. A replica that is cut off never receives that entry.
   */
  private static final long SETTLE_MS_MAX = 1_000;

  private final org.apache.ratis.thirdparty.com.google.protobuf.ByteString command;
  private final CompletableFuture<ByteString> outcome = new CompletableFuture<>();
  private volatile boolean appended;

  Proposal(ByteString command) {
    this.command = RatisByteStrings.toRatis(command);
  }

  @Override
  public org.apache.ratis.thirdparty.com.google.protobuf.ByteString getContent() {
    return command;
  }

  /** Records that the entry is about to be appended to the log. */
  void append() {
    appended = true;
  }

  /** Called when this replica has applied the entry, under any leader. */
  void applied(ByteString result) {
    outcome.complete(result);
  }

  /** Called when the entry will never be applied, or this replica cannot learn its outcome. */
  void failed(ProposalException.Kind kind, String message, @Nullable Throwable cause) {
    outcome.completeExceptionally(new ProposalException(kind, message, cause));
  }

  /** Returns Ratis' reply if it is a success, and otherwise throws a {@link ProposalException}. */
  static RaftClientReply check(@Nullable RaftClientReply reply, @Nullable Throwable thrown) {
    if (thrown == null && reply != null && reply.isSuccess()) {
      return reply;
    }
    Throwable fault = thrown != null || reply == null ? thrown : reply.getException();
    Throwable cause = fault != null && fault.getCause() != null ? fault.getCause() : fault;
    if (cause instanceof LeaderNotReadyException || cause instanceof LeaderSteppingDownException) {
      // Rejected before it was appended.
      throw new ProposalException(
          ProposalException.Kind.NOT_READY, "the leader is not ready", cause);
    }
    if (cause instanceof ResourceUnavailableException) {
      throw new ProposalException(
          ProposalException.Kind.THROTTLED, "too many entries are pending in the group", cause);
    }
    // Includes "not leader": the entry may have been appended earlier and may still commit.
    throw new ProposalException(
        ProposalException.Kind.UNKNOWN, "leadership was lost while the entry was in flight", cause);
  }

  /** Handles Ratis' response: a reply after the command was applied, or an error. */
  void settle(@Nullable Throwable fault) {
    if (fault == null) {
      failed(
          ProposalException.Kind.UNKNOWN, "the entry was applied, its outcome is not known", null);
      return;
    }
    Throwable cause = FlotillaException.unwrap(fault);
    ProposalException.Kind kind =
        cause instanceof ProposalException known ? known.kind() : ProposalException.Kind.UNKNOWN;
    String message = String.valueOf(cause.getMessage());
    if (appended) {
      var unused =
          new CompletableFuture<Void>()
              .completeOnTimeout(null, SETTLE_MS_MAX, TimeUnit.MILLISECONDS)
              .thenRun(() -> failed(ProposalException.Kind.UNKNOWN, message, cause));
    } else if (kind == ProposalException.Kind.UNKNOWN) {
      failed(
          ProposalException.Kind.NOT_LEADER,
          "this replica stopped leading before the entry was in its log",
          cause);
    } else {
      failed(kind, message, cause);
    }
  }

  /** Completes with the outcome, or fails with a {@link ProposalException}. */
  CompletableFuture<ByteString> outcome() {
    return outcome;
  }
}
