package io.flotilla.node.raft.history;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * Which leaders wrote the commands of a Raft log. Raft identifies an entry by term and index. After
 * disks were put back to an earlier state, two leaders may have used the same term. The id of the
 * leader's process, which each command carries, tells them apart. Immutable.
 *
 * @param terms the terms that have commands, in order; older ones may be missing if there are
 *     {@link #TERMS_MAX} or more
 */
public record LeaderTerms(List<Term> terms) {
  public static final LeaderTerms EMPTY = new LeaderTerms(List.of());

  /** How many terms a replica remembers. */
  static final int TERMS_MAX = 256;

  private static final int TERM_BYTES = 3 * Long.BYTES;

  /**
   * The commands of one term.
   *
   * @param leader random for each process
   * @param lastIndex the index of the last command
   */
  public record Term(long number, long leader, long lastIndex) {
    /** The term up to this command. */
    public static Term of(LogEntryProto command) {
      return new Term(
          command.getTerm(),
          idOf(command.getStateMachineLogEntry().getClientId()),
          command.getIndex());
    }

    static long idOf(ByteString clientId) {
      return clientId.asReadOnlyByteBuffer().getLong();
    }
  }

  /** The newest term; null if there is no command. */
  public @Nullable Term last() {
    return terms.isEmpty() ? null : terms.get(terms.size() - 1);
  }

  /** Returns these terms with later commands. Older ones change nothing. */
  LeaderTerms plus(Term next) {
    Term last = last();
    if (last != null && (next.number < last.number || next.lastIndex <= last.lastIndex)) {
      return this;
    }
    return new LeaderTerms(
        Stream.concat(terms.stream().filter(term -> term.number < next.number), Stream.of(next))
            .toList());
  }

  @Nullable Term term(long number) {
    return terms.stream().filter(term -> term.number == number).findFirst().orElse(null);
  }

  private @Nullable Term before(long number) {
    return new LeaderTerms(terms.stream().filter(term -> term.number < number).toList()).last();
  }

  private boolean hasForgotten(long number) {
    return terms.size() >= TERMS_MAX && number < terms.get(0).number;
  }

  /** Whether the last of these commands is certainly not in this history. */
  boolean lacks(Term commands) {
    Term own = term(commands.number);
    return own == null
        ? !hasForgotten(commands.number)
        : own.leader != commands.leader || own.lastIndex < commands.lastIndex;
  }

  /** Whether the other history has commands, and this one certainly has them all. */
  public boolean contains(LeaderTerms other) {
    Term last = other.last();
    return last != null && term(last.number) != null && !lacks(last);
  }

  /** Whether this committed history lacks these commands, and can never get them. */
  public boolean excludes(Term commands) {
    Term last = last();
    return last != null
        && lacks(commands)
        && (last.number > commands.number
            || last.lastIndex >= commands.lastIndex
            || (last.number == commands.number && last.leader != commands.leader));
  }

  /**
   * Whether Raft's log matching would accept the other log wrongly. Two logs with entries of one
   * term must have them from the same leader, and after the same commands.
   *
   * @param lastTerm the term of this log's last entry, which need not be a command
   */
  boolean reusesTermOf(LeaderTerms other, long lastTerm) {
    for (Term own : terms) {
      Term theirs = other.term(own.number);
      if (theirs != null && theirs.leader != own.leader) {
        return true;
      }
    }
    return other.term(lastTerm) != null
        && !hasForgotten(lastTerm - 1)
        && !other.hasForgotten(lastTerm - 1)
        && !Objects.equals(before(lastTerm), other.before(lastTerm));
  }

  public byte[] toBytes() {
    ByteBuffer bytes = ByteBuffer.allocate(terms.size() * TERM_BYTES);
    terms.forEach(term -> bytes.putLong(term.number).putLong(term.leader).putLong(term.lastIndex));
    return bytes.array();
  }

  /** Reads the result of {@link #toBytes}. */
  public static LeaderTerms parse(ByteBuffer bytes) {
    List<Term> terms = new ArrayList<>();
    while (bytes.remaining() >= TERM_BYTES) {
      terms.add(new Term(bytes.getLong(), bytes.getLong(), bytes.getLong()));
    }
    return new LeaderTerms(List.copyOf(terms));
  }
}
