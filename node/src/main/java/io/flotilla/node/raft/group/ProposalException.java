package io.flotilla.node.raft.group;

import io.flotilla.node.model.FlotillaException;
import io.flotilla.proto.types.v1.ErrorReason;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** A proposal that was not answered with an outcome, and what is known about it. */
public final class ProposalException extends RuntimeException {

  /** What is known. */
  public enum Kind {
    /** Not in the log: this replica does not lead, or no longer. */
    NOT_LEADER,
    /** Not appended: it leads but may not serve yet, or no longer. */
    NOT_READY,
    /** Not appended: too much is pending. */
    THROTTLED,
    /** It may have been appended, and may be applied yet. */
    UNKNOWN
  }

  private static final Duration RETRY_AFTER = Duration.ofMillis(50);

  private final Kind kind;

  public ProposalException(Kind kind, String message) {
    this(kind, message, null);
  }

  public ProposalException(Kind kind, String message, @Nullable Throwable cause) {
    super(message, cause, false, false);
    this.kind = kind;
  }

  public Kind kind() {
    return kind;
  }

  /** What a client is told of a proposal that failed with this. */
  public static FlotillaException refusal(@Nullable Throwable fault) {
    Throwable cause = fault == null ? null : FlotillaException.unwrap(fault);
    if (cause instanceof FlotillaException known) {
      return known;
    }
    if (!(cause instanceof ProposalException proposal)) {
      return new FlotillaException(
          ErrorReason.ERROR_REASON_OUTCOME_UNKNOWN, "the proposal ended with " + cause);
    }
    String message = String.valueOf(proposal.getMessage());
    return switch (proposal.kind) {
      case NOT_LEADER, NOT_READY -> FlotillaException.notLeader(message, null);
      case THROTTLED -> FlotillaException.throttled(message, RETRY_AFTER);
      case UNKNOWN -> new FlotillaException(ErrorReason.ERROR_REASON_OUTCOME_UNKNOWN, message);
    };
  }
}
