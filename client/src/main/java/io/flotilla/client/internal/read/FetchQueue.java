package io.flotilla.client.internal.read;

import io.flotilla.batch.BadBatchException;
import io.flotilla.batch.BatchCodec;
import io.flotilla.batch.BatchLimits;
import io.flotilla.batch.BatchOffsets;
import io.flotilla.client.FlotillaClientException;
import io.flotilla.client.FlotillaClientException.Details;
import io.flotilla.client.FlotillaClientException.Kind;
import io.flotilla.client.ReceivedEvent;
import io.flotilla.client.SkippedEvents;
import io.flotilla.proto.types.v1.Event;
import io.flotilla.proto.types.v1.StoredBatch;
import java.util.ArrayDeque;
import java.util.Iterator;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The batches that were received and not polled yet. The thread that polls checks and decodes them,
 * so gRPC's threads only add to the queue. Bounded by the credit that a {@link Fetcher} gives to
 * nodes, and guarded by its monitor. Batches wait as they are compressed; one at a time is open.
 */
final class FetchQueue {

  private static final Logger LOG = LoggerFactory.getLogger(FetchQueue.class);

  private final Fetcher fetcher;
  private final Consumer<SkippedEvents> onSkipped;
  private final ArrayDeque<Entry> entries = new ArrayDeque<>();

  /** The first entry while several polls take from it, and its events. */
  private @Nullable Entry open;

  private List<Event> openEvents = List.of();

  /**
   * A batch that waits to be polled.
   *
   * @param reader of its partition
   * @param batch as it is stored
   * @param stream that it came by, whose credit it takes
   */
  record Entry(PartitionReader reader, StoredBatch batch, FetchStream stream) {

    /** What it takes of the credit. */
    long bytes() {
      return batch.getSerializedSize();
    }
  }

  FetchQueue(Fetcher fetcher, Consumer<SkippedEvents> onSkipped) {
    this.fetcher = fetcher;
    this.onSkipped = onSkipped;
  }

  /** Adds a batch; false when nothing in it is wanted. */
  boolean add(Entry entry) {
    PartitionReader reader = entry.reader();
    long next = BatchOffsets.next(entry.batch());
    if (next <= reader.received || entry.batch().getBaseOffset() >= reader.end) {
      return false;
    }
    entries.addLast(entry);
    reader.queued++;
    reader.received = next;
    return true;
  }

  /** Drops what is queued of a partition, to be read again. */
  void drop(PartitionReader reader) {
    for (Iterator<Entry> all = entries.iterator(); all.hasNext(); ) {
      Entry entry = all.next();
      if (entry.reader() == reader) {
        all.remove();
        fetcher.returnCredit(entry);
      }
    }
    reader.drop();
    closeOpen();
  }

  void clear() {
    entries.clear();
    closeOpen();
  }

  private List<Event> open(Entry entry) {
    if (!entry.equals(open)) {
      openEvents = BatchCodec.decode(entry.batch().getBatch(), BatchLimits.defaults());
      open = entry;
    }
    return openEvents;
  }

  private void closeOpen() {
    open = null;
    openEvents = List.of();
  }

  /** The credit that batches of this stream take. */
  long bytesOf(FetchStream stream) {
    return entries.stream().filter(entry -> entry.stream() == stream).mapToLong(Entry::bytes).sum();
  }

  /**
   * Hands out events while there is room. If a batch fails after others gave events, the failure is
   * left to the next poll, which meets it again. Thrown now, these events would be lost, and the
   * next commit would be behind them.
   */
  void fill(List<ReceivedEvent> events, BooleanSupplier room, Predicate<ReceivedEvent> taker) {
    while (!entries.isEmpty() && room.getAsBoolean()) {
      try {
        decode(entries.removeFirst(), taker);
      } catch (RuntimeException | Error e) {
        if (events.isEmpty()) {
          throw e;
        }
        return;
      }
    }
  }

  /**
   * Hands the events of a batch to the taker until that says false. A batch that was damaged on its
   * way or on a disk becomes the reader's failure, and nothing behind it is handed out; one that
   * its producer encoded wrongly is passed over.
   */
  private void decode(Entry entry, Predicate<ReceivedEvent> taker) {
    PartitionReader reader = entry.reader();
    StoredBatch stored = entry.batch();
    try {
      if (!EventDecoder.give(reader, stored, open(entry), event -> give(reader, event, taker))) {
        entries.addFirst(entry); // The rest of it comes next.
        return;
      }
      closeOpen();
    } catch (BadBatchException e) {
      if (!BatchCodec.crcMatches(stored.getBatch())) {
        fetcher.returnCredit(entry);
        fetcher.suspend(reader);
        reader.fail(damaged(reader, stored, e));
        return;
      }
      skip(reader.skip(stored, e));
    } catch (RuntimeException | Error e) {
      entries.addFirst(entry); // The taker has failed: the next poll gets the batch again.
      throw e;
    }
    reader.queued = Math.max(0, reader.queued - 1); // onSkipped may have dropped the others.
    if (reader.queued == 0) {
      reader.handedOut = Math.max(reader.handedOut, Math.min(reader.received, reader.end));
    }
    fetcher.returnCredit(entry);
  }

  private void skip(SkippedEvents what) {
    LOG.warn("{}", what);
    try {
      onSkipped.accept(what);
    } catch (RuntimeException e) {
      LOG.error("onSkipped failed", e);
    }
  }

  private static boolean give(
      PartitionReader reader, ReceivedEvent event, Predicate<ReceivedEvent> taker) {
    if (event.offset() >= reader.end) {
      return true;
    }
    if (!taker.test(event)) {
      return false;
    }
    reader.handedOut = event.offset() + 1;
    return true;
  }

  private static FlotillaClientException damaged(
      PartitionReader reader, StoredBatch stored, BadBatchException e) {
    String where = reader.topic + "-" + reader.partition + "@" + stored.getBaseOffset();
    return new FlotillaClientException(
        Kind.DATA_LOSS, where + ": " + e.getMessage(), Details.of("DATA_LOSS"), e);
  }
}
