package io.flotilla.node.metrics;

import io.flotilla.node.config.MetricsConfig;
import io.micrometer.core.instrument.Clock;
import io.micrometer.core.instrument.DistributionSummary;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.Timer;
import io.micrometer.core.instrument.binder.jvm.JvmGcMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmMemoryMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmThreadMetrics;
import io.micrometer.core.instrument.binder.system.FileDescriptorMetrics;
import io.micrometer.core.instrument.binder.system.ProcessorMetrics;
import io.micrometer.core.instrument.binder.system.UptimeMetrics;
import io.micrometer.core.instrument.composite.CompositeMeterRegistry;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.DoubleConsumer;
import java.util.function.Supplier;

/**
 * The metrics of a node. Each component keeps its own values, which are read on a scrape or a push.
 * Only histograms are updated on each measurement. That increments a few counters, without
 * allocation or locking. Thread-safe.
 */
public final class NodeMeters implements AutoCloseable {
  /** The limit on groups with series of their own. */
  final int groupsMax;

  private final PrometheusMeterRegistry prometheus =
      new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
  private final MeterRegistry registry;
  private final JvmGcMetrics collections = new JvmGcMetrics();
  private final List<Runnable> refreshes = new CopyOnWriteArrayList<>();

  /** Strong references to the value suppliers. The registry holds them only weakly. */
  private final List<Object> counted = new CopyOnWriteArrayList<>();

  /** Creates metrics that are not pushed and have no node label. */
  public NodeMeters() {
    registry = prometheus;
    groupsMax = 0;
  }

  /** Creates the metrics of a node. They are also pushed, if that is configured. */
  public NodeMeters(int node, MetricsConfig config) {
    groupsMax = config.groupsMax();
    if (config.pushes()) {
      CompositeMeterRegistry both = new CompositeMeterRegistry(Clock.SYSTEM);
      both.add(prometheus);
      both.add(new OtlpPush(config, this::refresh));
      registry = both;
    } else {
      registry = prometheus;
    }
    registry.config().commonTags("node", Integer.toString(node));
  }

  /** Registers the JVM and process metrics. */
  public void process() {
    new JvmMemoryMetrics().bindTo(registry);
    new JvmThreadMetrics().bindTo(registry);
    new ProcessorMetrics().bindTo(registry);
    new FileDescriptorMetrics().bindTo(registry);
    new UptimeMetrics().bindTo(registry);
    collections.bindTo(registry);
  }

  /** Adds a task that runs before metrics are read, on the reading thread, never concurrently. */
  public void beforeRead(Runnable refresh) {
    refreshes.add(refresh);
  }

  public void gauge(Metric metric, Supplier<Number> value, String... labels) {
    Gauge.builder(metric.base(), value)
        .description(metric.help())
        .tags(tags(metric, labels))
        .register(registry);
  }

  public void counter(Metric metric, Supplier<Number> value, String... labels) {
    counted.add(value);
    FunctionCounter.builder(metric.base(), value, from -> from.get().doubleValue())
        .description(metric.help())
        .tags(tags(metric, labels))
        .register(registry);
  }

  /** Registers a counter. */
  public LongAdder counter(Metric metric, String... labels) {
    LongAdder count = new LongAdder();
    counter(metric, count::sum, labels);
    return count;
  }

  /** Registers a histogram of durations. */
  public Latency latency(Metric metric, String... labels) {
    Timer timer =
        Timer.builder(metric.base())
            .description(metric.help())
            .tags(tags(metric, labels))
            .serviceLevelObjectives(
                metric.bounds().stream().map(NodeMeters::seconds).toArray(Duration[]::new))
            .register(registry);
    return timer::record;
  }

  private static Duration seconds(double seconds) {
    return Duration.ofNanos(Math.round(seconds * 1e9));
  }

  /** Registers a histogram of whole numbers. */
  public DoubleConsumer sizes(Metric metric, String... labels) {
    DistributionSummary summary =
        DistributionSummary.builder(metric.base())
            .description(metric.help())
            .tags(tags(metric, labels))
            .serviceLevelObjectives(
                metric.bounds().stream().mapToDouble(Double::doubleValue).toArray())
            .register(registry);
    return summary::record;
  }

  /** Registers a metric with one label, whose series are added and removed at run time. */
  public SeriesByLabel series(Metric metric) {
    return new SeriesByLabel(metric, registry);
  }

  private static Tags tags(Metric metric, String... values) {
    if (metric.labels().size() != values.length) {
      throw new IllegalArgumentException(metric.name() + " has labels " + metric.labels());
    }
    Tags tags = Tags.empty();
    for (int i = 0; i < values.length; i++) {
      tags = tags.and(metric.labels().get(i), values[i]);
    }
    return tags;
  }

  private synchronized void refresh() { // one at a time
    refreshes.forEach(Runnable::run);
  }

  /** All metrics, in the Prometheus text format 0.0.4. */
  public String scrape() {
    refresh();
    return prometheus.scrape();
  }

  @Override
  public void close() {
    collections.close();
    registry.close();
    prometheus.close();
  }
}
