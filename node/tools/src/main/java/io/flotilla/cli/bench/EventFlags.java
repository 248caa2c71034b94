package io.flotilla.cli.bench;

import io.flotilla.cli.error.CliException;
import io.flotilla.cli.output.Text;
import io.flotilla.client.Compression;
import io.flotilla.client.ProducerOptions;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Options for the events of a measurement. Filled by the parser, then only read. */
final class EventFlags {

  private static final int SIZE_MAX = 900_000;

  /** Room in a buffer for an event's key, headers and bookkeeping. */
  private static final long EVENT_OVERHEAD = 256;

  @Option(
      names = "--size",
      paramLabel = "BYTES",
      description = "Size of each value in bytes. Values are JSON-like text. Default: 1000.")
  int size = 1000;

  @Option(
      names = "--random",
      description = "Values are random bytes, which cannot be compressed, like encrypted data.")
  boolean random;

  @Option(
      names = "--keys",
      paramLabel = "N",
      description = "Number of distinct keys; 0: events have no key. Default: 0.")
  int keys;

  @Option(
      names = "--skew",
      paramLabel = "PERCENT",
      description =
          "Percentage of events that use the first key (a hot key). Default: 0, keys are used"
              + " round-robin.")
  int skew;

  @Option(
      names = "--file",
      paramLabel = "FILE",
      description =
          "Publishes the lines of this file in a loop, instead of generated data. Files in .zst"
              + " and .gz format are decompressed.")
  @Nullable String file;

  @Option(
      names = "--compression",
      paramLabel = "KIND",
      description = "none, zstd or lz4. Default: zstd.")
  @Nullable Compression compression;

  @Option(
      names = "--linger",
      paramLabel = "DURATION",
      description = "How long to wait for more events before a batch is sent. Default: 0ms.")
  Duration linger = Duration.ZERO;

  @Option(
      names = "--batch",
      paramLabel = "BYTES",
      description =
          "Target batch size in bytes. Batches grow to four times this size while earlier ones"
              + " wait. Default: 131072.")
  int batch = ProducerOptions.defaults().batchBytes();

  void check() {
    if (size < 1 || size > SIZE_MAX || keys < 0) {
      throw CliException.usage(
          "cannot publish events of " + size + " bytes with " + keys + " keys",
          "the size must be 1 to " + SIZE_MAX + ", the number of keys not negative",
          "use for example --size 1000 --keys 10000");
    }
    if (skew < 0 || skew > 100 || (skew > 0 && keys < 2)) {
      throw CliException.usage(
          "cannot give the first of " + keys + " keys to " + skew + " percent of the events",
          "--skew must be 0 to 100, and needs at least two keys",
          "use for example --keys 1000 --skew 80");
    }
    if (batch < 1 || batch > ProducerOptions.BATCH_BYTES_MAX) {
      throw CliException.usage(
          "cannot send batches of " + batch + " bytes",
          "--batch must be 1 to " + ProducerOptions.BATCH_BYTES_MAX,
          "use for example --batch 524288");
    }
  }

  /**
   * The options of each producer. All buffers together get an eighth of the heap, because batches
   * are copied while they grow and when they are sent.
   *
   * @param valueBytes the size of the largest value
   */
  ProducerOptions options(int producers, int valueBytes, long heapBytes) {
    long share = heapBytes / 8 / producers;
    if (share < valueBytes + EVENT_OVERHEAD) {
      throw CliException.usage(
          "cannot run "
              + Text.count(producers, "producer")
              + " with events of "
              + Text.bytes(valueBytes),
          "their buffers do not fit into this command's heap of " + Text.bytes(heapBytes),
          "use fewer --producers, or a larger heap: JAVA_TOOL_OPTIONS=-Xmx4g");
    }
    return ProducerOptions.builder()
        .bufferBytes(Math.min(share, ProducerOptions.defaults().bufferBytes()))
        .compression(compression)
        .linger(linger)
        .batchBytes(batch)
        .build();
  }
}
