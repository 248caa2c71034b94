package io.flotilla.client.metrics;

import io.flotilla.client.ConsumerHealth;
import io.flotilla.client.ConsumerHealth.State;
import io.flotilla.client.EventReader;
import io.flotilla.client.GroupConsumer;
import io.flotilla.client.Handler;
import io.flotilla.client.Producer;
import io.flotilla.client.ProducerStats;
import io.flotilla.client.Subscriber;
import io.flotilla.client.Worker;
import io.flotilla.client.internal.common.Arguments;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.Timer;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;

/**
 * Registers the meters of one producer and one consumer. Each meter has the tag {@code name}.
 * Reading a meter makes no call to the cluster. The nodes report the lag of consumer groups.
 * Thread-safe.
 */
public final class ClientMetrics implements AutoCloseable {

  private final MeterRegistry registry;
  private final Tags tags;
  private final List<Meter> meters = new CopyOnWriteArrayList<>();

  private ClientMetrics(MeterRegistry registry, String name) {
    this.registry = registry;
    this.tags = Tags.of("name", name);
  }

  /** Use a different name for each producer, and for each consumer. */
  public static ClientMetrics of(MeterRegistry registry, String name) {
    Arguments.notNull("registry", registry);
    Arguments.notNull("name", name);
    return new ClientMetrics(registry, name);
  }

  /**
   * Registers the {@link ProducerStats}, below {@code flotilla.producer}: the counters {@code
   * events.acknowledged}, {@code events.failed}, {@code batches.sent}, {@code batches.resent},
   * {@code batches.duplicate}, {@code sent.bytes} and {@code reconnects}, and the gauge {@code
   * buffered.bytes}.
   *
   * @throws IllegalStateException if a producer has this name already
   */
  public ClientMetrics bind(Producer producer) {
    Arguments.notNull("producer", producer);
    first("producer.buffered.bytes", () -> producer.stats().bufferedBytes());
    counter("producer.events.acknowledged", producer, p -> p.stats().eventsAcknowledged());
    counter("producer.events.failed", producer, p -> p.stats().eventsFailed());
    counter("producer.batches.sent", producer, p -> p.stats().batchesSent());
    counter("producer.batches.resent", producer, p -> p.stats().batchesResent());
    counter("producer.batches.duplicate", producer, p -> p.stats().duplicates());
    counter("producer.sent.bytes", producer, p -> p.stats().bytesSent());
    counter("producer.reconnects", producer, p -> p.stats().reconnects());
    return this;
  }

  /**
   * Registers the consumer's health, below {@code flotilla.consumer}: the gauge {@code state} is 1
   * for the current value of the tag {@code state}, and {@code problem.seconds} says how long a
   * problem has lasted. A member of a group also has the gauge {@code partitions}. A subscriber has
   * the counter {@code events.missed}.
   *
   * @throws IllegalStateException if a consumer has this name already
   */
  public ClientMetrics bind(EventReader consumer) {
    Arguments.notNull("consumer", consumer);
    health(consumer::health);
    if (consumer instanceof GroupConsumer member) {
      gauge("consumer.partitions", tags, () -> member.assignment().size());
    }
    if (consumer instanceof Subscriber subscriber) {
      counter("consumer.events.missed", subscriber, Subscriber::missed);
    }
    return this;
  }

  /**
   * Registers the worker's health, with the same gauges as for a consumer.
   *
   * @throws IllegalStateException if a consumer or a worker has this name already
   */
  public ClientMetrics bind(Worker worker) {
    Arguments.notNull("worker", worker);
    health(worker::health);
    return this;
  }

  private void health(Supplier<ConsumerHealth> health) {
    first("consumer.problem.seconds", () -> health.get().duration().toMillis() / 1e3);
    for (State state : State.values()) {
      Tags withState = tags.and("state", state.name().toLowerCase(Locale.ROOT));
      gauge("consumer.state", withState, () -> health.get().state() == state ? 1 : 0);
    }
  }

  /**
   * Wraps the handler so that the timer {@code flotilla.consumer.handler} records its calls. The
   * tag {@code outcome} is {@code processed} or {@code failed}.
   */
  public <T, X extends Exception> Handler<T, X> timed(Handler<T, X> handler) {
    Arguments.notNull("handler", handler);
    Timer processed = timer("processed");
    Timer failed = timer("failed");
    return input -> {
      Timer.Sample sample = Timer.start(registry);
      Timer outcome = failed;
      try {
        handler.handle(input);
        outcome = processed;
      } finally {
        sample.stop(outcome);
      }
    };
  }

  /** Removes the meters from the registry, so that the name can be used again. */
  @Override
  public void close() {
    meters.forEach(registry::remove);
    meters.clear();
  }

  /** Micrometer would silently keep the meters of the earlier producer or consumer. */
  private void first(String name, Supplier<Number> value) {
    if (registry.find("flotilla." + name).tags(tags).gauge() != null) {
      throw new IllegalStateException(
          "flotilla." + name + tags + " exists: use another name, or close the earlier metrics");
    }
    gauge(name, tags, value);
  }

  /** The registry holds the supplier strongly. That also keeps the source of the counters. */
  private void gauge(String name, Tags all, Supplier<Number> value) {
    meters.add(Gauge.builder("flotilla." + name, value).tags(all).register(registry));
  }

  private <T> void counter(String name, T source, ToLongFunction<T> count) {
    meters.add(
        FunctionCounter.builder(
                "flotilla." + name, source, each -> (double) count.applyAsLong(each))
            .tags(tags)
            .register(registry));
  }

  private Timer timer(String outcome) {
    Timer timer = registry.timer("flotilla.consumer.handler", tags.and("outcome", outcome));
    meters.add(timer);
    return timer;
  }
}
