package io.flotilla.client.internal.read;

import io.flotilla.client.FlotillaClientException;
import io.flotilla.client.FlotillaClientException.Kind;
import io.flotilla.client.Positions;
import io.flotilla.client.ReceivedEvent;
import io.flotilla.client.SkippedEvents;
import io.flotilla.client.StartPosition;
import io.flotilla.client.SubscribeOptions;
import io.flotilla.client.Subscriber;
import io.flotilla.client.internal.admin.AdminCalls;
import io.flotilla.client.internal.common.Arguments;
import io.flotilla.client.internal.common.Deadlines;
import io.flotilla.client.internal.connection.CallError;
import io.flotilla.client.internal.connection.ClusterConnection;
import io.flotilla.client.internal.connection.Topology;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Reads partitions of one topic without a consumer group. A {@link Fetcher} gets the batches; the
 * user's thread polls. The fetcher's monitor guards all state.
 */
public final class FetchSubscriber implements Subscriber, Fetcher.Owner {

  private final SubscribeOptions options;
  private final Fetcher fetcher;
  private final AdminCalls admin;
  private final Set<AutoCloseable> parts;
  private final Topology topology;
  private final Runnable unsubscribe; // removes the topology listener

  private final Map<Integer, PartitionReader> readers = new TreeMap<>();
  private @Nullable FlotillaClientException failure;
  private long handedOut;
  private long missed;
  private boolean begun;
  private boolean closed;

  public FetchSubscriber(
      SubscribeOptions options,
      ClusterConnection cluster,
      Consumer<SkippedEvents> onSkipped,
      AdminCalls admin,
      Set<AutoCloseable> parts) {
    this.options = options;
    this.fetcher = new Fetcher(cluster, onSkipped, options.bufferBytes(), this);
    this.admin = admin;
    this.parts = parts;
    this.topology = cluster.topology();
    this.unsubscribe = topology.onChange(this::readAdded);
    if (readsAdded()) {
      topology.follow();
    }
    parts.add(this);
    begin(admin.timeout());
  }

  /** Resolves the subscription, unless that was done already. Records the error if it fails. */
  private void begin(Duration within) {
    synchronized (fetcher) { // here and below: guards all fields that are not final, and readers
      if (begun || closed) {
        return;
      }
    }
    try {
      List<PartitionReader> resolved = Subscription.readers(options, admin, within);
      synchronized (fetcher) {
        begun = true;
        failure = null;
        read(resolved);
        readAdded();
      }
    } catch (FlotillaClientException e) {
      synchronized (fetcher) {
        begun = e.kind() != Kind.UNREACHABLE && e.kind() != Kind.RETRY;
        failure = e;
      }
    }
  }

  private void read(List<PartitionReader> more) {
    more.forEach(reader -> readers.put(reader.partition, reader));
    fetcher.add(more);
  }

  private boolean readsAdded() {
    return options.partitions().isEmpty() && !options.untilEnd();
  }

  /** A subscription to the entire topic also reads new partitions, from their first event. */
  private void readAdded() {
    synchronized (fetcher) {
      if (closed || readers.isEmpty() || !readsAdded()) {
        return;
      }
      PartitionReader any = readers.values().iterator().next();
      List<PartitionReader> added = new ArrayList<>();
      for (int i = readers.size(); i < topology.partitions(any.topic, any.topicId); i++) {
        added.add(
            new PartitionReader(
                any.topic, any.topicId, i, StartPosition.earliest(), PartitionReader.NO_END));
      }
      if (!added.isEmpty()) {
        read(added);
      }
    }
  }

  @Override
  public boolean refused(PartitionReader reader, CallError error) {
    long removed =
        options.passOverRemoved() && reader.hasMoved() ? reader.removedOffsets(error) : 0;
    if (removed > 0) {
      missed += removed;
      reader.skip(removed);
      return true;
    }
    failed(error);
    return false;
  }

  @Override
  public void failed(CallError error) {
    if (failure == null) {
      failure = error.toException();
    }
  }

  @Override
  public List<ReceivedEvent> poll(Duration timeout, int eventsMax) {
    long deadline = Deadlines.deadline(timeout);
    int most = Fetcher.pollLimit(eventsMax);
    begin(timeout);
    List<ReceivedEvent> events = new ArrayList<>();
    synchronized (fetcher) {
      while (!closed && !atEnd()) {
        fetcher.fill(
            events,
            () -> events.size() < most && !enough(),
            event -> events.size() < most && give(event, events));
        if (!events.isEmpty() || atEnd()) {
          break;
        }
        throwFailure();
        if (!Deadlines.until(fetcher, deadline)) {
          break;
        }
      }
    }
    return events;
  }

  private void throwFailure() {
    for (PartitionReader reader : readers.values()) {
      if (failure == null) {
        failure = reader.failure();
      }
    }
    if (failure != null) {
      throw failure;
    }
  }

  private boolean give(ReceivedEvent event, List<ReceivedEvent> into) {
    if (enough()) {
      return false;
    }
    into.add(event);
    handedOut++;
    return true;
  }

  private boolean enough() {
    return options.maxEvents() > 0 && handedOut >= options.maxEvents();
  }

  @Override
  public void forEach(Consumer<ReceivedEvent> consumer) {
    Arguments.notNull("consumer", consumer);
    while (!finished() && !Thread.currentThread().isInterrupted()) {
      poll(Duration.ofSeconds(1)).forEach(consumer);
    }
  }

  private boolean finished() {
    synchronized (fetcher) {
      return closed || atEnd();
    }
  }

  @Override
  public boolean atEnd() {
    synchronized (fetcher) {
      return enough()
          || (options.untilEnd()
              && !readers.isEmpty()
              && readers.values().stream().allMatch(PartitionReader::finished));
    }
  }

  @Override
  public Positions positions() {
    Map<Integer, Long> offsets = new TreeMap<>();
    long topicId = options.topicId();
    synchronized (fetcher) {
      for (PartitionReader reader : readers.values()) {
        topicId = reader.topicId;
        if (reader.handedOut >= 0) {
          offsets.put(reader.partition, reader.handedOut);
        }
      }
    }
    return new Positions(topicId, offsets);
  }

  @Override
  public long missed() {
    synchronized (fetcher) {
      return missed;
    }
  }

  @Override
  public void close() {
    synchronized (fetcher) {
      if (!closed) {
        closed = true;
        unsubscribe.run();
        fetcher.stop();
        parts.remove(this);
        fetcher.notifyAll();
      }
    }
  }
}
