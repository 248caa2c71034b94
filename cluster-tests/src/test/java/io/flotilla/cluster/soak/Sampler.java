package io.flotilla.cluster.soak;

import io.flotilla.cluster.harness.Await;
import io.flotilla.cluster.harness.LoopDisk;
import io.flotilla.cluster.harness.TestBucket;
import io.flotilla.cluster.harness.TestCluster;
import io.flotilla.cluster.monitoring.Scrape;
import io.flotilla.cluster.workload.BulkLoad;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * Measures each {@link Gauge} on its own thread, and keeps soak.svg and soak.csv up to date. A
 * longer run is sampled less often, so the memory is bounded. The test's thread calls its methods.
 */
public final class Sampler implements AutoCloseable {
  private static final int SAMPLES_PER_RUN = 720;
  private static final long PERIOD_MS_MIN = 5_000;
  private static final int SAMPLES_PER_REFRESH = 10;
  private static final double MB = 1e6;

  private final TestCluster cluster;
  private final TestBucket bucket;
  private final BulkLoad load;
  private final Path reports;
  private final Samples samples = new Samples();
  private final Map<Integer, Long> writtenBefore = new TreeMap<>();
  private final ScheduledExecutorService thread = Executors.newSingleThreadScheduledExecutor();
  private final List<String> failures = new CopyOnWriteArrayList<>();
  private volatile double quietMinute = Double.POSITIVE_INFINITY;
  private int taken;

  /** Begins to measure a run of about this length. */
  public Sampler(
      TestCluster cluster, TestBucket bucket, BulkLoad load, Duration length, Path reports) {
    this.cluster = cluster;
    this.bucket = bucket;
    this.load = load;
    this.reports = reports;
    long period = Math.max(PERIOD_MS_MIN, length.toMillis() / SAMPLES_PER_RUN);
    var unused = thread.scheduleWithFixedDelay(this::sample, 0, period, TimeUnit.MILLISECONDS);
  }

  /** A phase begins. */
  public void mark(String what) {
    System.out.printf("soak, minute %.1f: %s%n", samples.minute(), what);
    samples.mark(what);
  }

  /** The samples from now on are judged. No node may restart, because that would hide a leak. */
  public void beginQuietPhase() {
    mark("quiet phase");
    quietMinute = samples.minute();
  }

  private void sample() {
    try {
      samples.add(Gauge.P99, Samples.CLUSTER, load.p99Millis());
      samples.add(Gauge.PUBLISHED, Samples.CLUSTER, load.sentBytes() / MB);
      List<File> objects = files(new File(bucket.url())).toList();
      samples.add(
          Gauge.BUCKET, Samples.CLUSTER, objects.stream().mapToLong(File::length).sum() / MB);
      samples.add(Gauge.OBJECTS, Samples.CLUSTER, objects.size());
      cluster.ids().forEach(this::sampleDisk);
      cluster.ids().forEach(this::sampleProcess);
      if (++taken % SAMPLES_PER_REFRESH == 0) {
        refresh();
        collectGarbage(1 + (taken / SAMPLES_PER_REFRESH) % cluster.size());
      }
    } catch (RuntimeException | AssertionError e) {
      failures.add("a sample failed: " + e);
    }
  }

  /** Garbage can pile up in the old generation for an hour, and would look like a leak. */
  private void collectGarbage(int node) {
    if (samples.minute() > quietMinute) {
      var unused = cluster.node(node).liveHeapBytes();
    }
  }

  private void sampleDisk(int node) {
    LoopDisk disk = cluster.disk(node);
    long written = disk.writtenBytes();
    samples.add(
        Gauge.WRITTEN, node, (written - writtenBefore.computeIfAbsent(node, any -> written)) / MB);
    samples.add(Gauge.DISK, node, disk.usedPercent());
    samples.add(Gauge.USED, node, disk.usedBytes() / MB);
    samples.add(Gauge.FILES, node, (double) files(cluster.node(node).data().toFile()).count());
  }

  private void sampleProcess(int node) {
    try {
      Scrape scrape = Scrape.of(cluster, node, "/metrics");
      samples.add(Gauge.HEAP, node, scrape.sum("jvm_memory_used_bytes", "id", "G1 Old Gen") / MB);
      samples.add(Gauge.EVENTS, node, scrape.sum("flotilla_topic_stored_bytes") / MB);
      for (Gauge gauge : Gauge.values()) {
        samples.add(
            gauge, node, scrape.max(gauge.metric) / (gauge.metric.endsWith("_bytes") ? MB : 1));
      }
      samples.add(Gauge.RESIDENT, node, cluster.node(node).residentKib() * 1024 / MB);
      samples.add(Gauge.THREADS, node, cluster.node(node).threads());
    } catch (RuntimeException | AssertionError e) { // It may be restarting.
      System.out.println("  no sample of node " + node + ": " + e);
    }
  }

  /** Unlike Files.walk, this accepts that files vanish meanwhile. */
  private static Stream<File> files(File root) {
    File[] children = root.listFiles();
    return children == null ? Stream.of(root) : Stream.of(children).flatMap(Sampler::files);
  }

  private void refresh() {
    write("soak.csv", samples.csv());
    write("soak.svg", new Plot(samples).svg());
  }

  private void write(String name, String text) {
    try {
      Path next = Files.writeString(reports.resolve(name + ".new"), text);
      Files.move(next, reports.resolve(name), StandardCopyOption.ATOMIC_MOVE);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** After {@link #close}: what keeps growing, or is out of bounds. */
  public List<String> failures() {
    return List.copyOf(failures);
  }

  /** Writes the plot for the last time, and soak.txt. */
  @Override
  public void close() {
    thread.shutdown();
    Await.until("the last sample is taken", Duration.ofMinutes(1), thread::isTerminated);
    refresh();
    Summary summary = new Summary(samples, quietMinute);
    failures.addAll(summary.failures());
    write("soak.txt", summary.toString());
    System.out.print(summary);
  }
}
