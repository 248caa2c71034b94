package io.flotilla.cluster.check;

import io.flotilla.cluster.check.Transfer.Protocol;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Consumer;
import tools.jackson.databind.json.JsonMapper;

/** What the producers and readers of transfers have seen. Thread-safe. */
public record TransferHistory(
    Queue<Ended> transfers, Map<String, Queue<Read>> readers, Queue<Offset> offsets) {
  /** The time of a commit that nobody has asked for. */
  public static final long NEVER = Long.MAX_VALUE;

  /** What a producer knows. */
  public enum Outcome {
    COMMITTED,
    ABORTED,
    UNKNOWN
  }

  /** A late request met the transfer while a leader may have changed. */
  public enum Risk {
    LATE_END,
    LATE_OFFSET
  }

  /**
   * A transfer, as its producer saw it.
   *
   * @param commitNanos just before it first asked to commit
   * @param written where its events were acknowledged
   * @param surprise an error that its timeout does not explain, or empty
   */
  public record Ended(
      Transfer transfer,
      Outcome outcome,
      long commitNanos,
      List<Seen> written,
      Set<Risk> risks,
      String surprise) {}

  /** An event, and a time just after it was read. */
  public record Read(Seen event, long nanos) {}

  /** A protocol's stable offset after so many of its transfers; 0 if it has none. */
  public record Offset(Protocol protocol, int transfers, long offset) {}

  public TransferHistory() {
    this(
        new ConcurrentLinkedQueue<>(),
        new ConcurrentSkipListMap<>(),
        new ConcurrentLinkedQueue<>());
  }

  /** Adds a reader, which must read all accounts from their start to {@link Transfer#LAST}. */
  public Consumer<Seen> reader(String name) {
    Queue<Read> reads = readers.computeIfAbsent(name, any -> new ConcurrentLinkedQueue<>());
    return event -> reads.add(new Read(event, System.nanoTime()));
  }

  public boolean allHaveReadAll() {
    return readers.values().stream().allMatch(TransferHistory::isComplete);
  }

  static boolean isComplete(Collection<Read> reads) {
    return reads.stream()
            .map(Read::event)
            .filter(event -> event.value().equals(Transfer.LAST))
            .map(Seen::partition)
            .distinct()
            .count()
        == Transfer.ACCOUNTS;
  }

  public long count(Protocol protocol, Outcome outcome) {
    return transfers.stream()
        .filter(one -> one.transfer.protocol() == protocol && one.outcome == outcome)
        .count();
  }

  /** Writes it as JSON, for a diagnosis. */
  public void write(Path file) {
    JsonMapper.shared().writeValue(file, this);
  }
}
