package io.flotilla.cli.bench;

import io.flotilla.cli.command.DurationConverter;
import io.flotilla.cli.error.CliException;
import io.flotilla.client.Compression;
import io.flotilla.client.ProducerOptions;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Options for the events of a measurement. Filled by the parser, then only read. */
final class EventFlags {

  private static final int SIZE_MAX = 900_000;

  @Option(
      names = "--size",
      paramLabel = "BYTES",
      description = "Bytes of a value, of JSON-like text. Default: 1000.")
  int size = 1000;

  @Option(
      names = "--keys",
      paramLabel = "N",
      description = "So many different keys; 0: events without key. Default: 0.")
  int keys;

  @Option(
      names = "--skew",
      paramLabel = "PERCENT",
      description = "So many of a hundred events have the first key. Default: 0, all take turns.")
  int skew;

  @Option(
      names = "--file",
      paramLabel = "FILE",
      description =
          "Real data instead: the lines of this file, again and again; .zst and .gz are unpacked.")
  @Nullable String file;

  @Option(
      names = "--compression",
      paramLabel = "KIND",
      description = "none, zstd or lz4. Default: zstd.")
  @Nullable Compression compression;

  @Option(
      names = "--linger",
      paramLabel = "DURATION",
      converter = DurationConverter.class,
      description = "How long to wait for more events before a batch is sent. Default: 0ms.")
  Duration linger = Duration.ZERO;

  @Option(
      names = "--batch",
      paramLabel = "BYTES",
      description =
          "Bytes that a batch is to have when it is sent; four times as many while earlier ones"
              + " wait. Default: 131072.")
  int batch = ProducerOptions.defaults().batchBytes();

  void check() {
    if (size < 1 || size > SIZE_MAX || keys < 0) {
      throw CliException.usage(
          "cannot publish events of " + size + " bytes with " + keys + " keys",
          "a size is 1 to " + SIZE_MAX + ", the number of keys not negative",
          "use for example --size 1000 --keys 10000");
    }
    if (skew < 0 || skew > 100 || (skew > 0 && keys < 2)) {
      throw CliException.usage(
          "cannot give the first of " + keys + " keys to " + skew + " of a hundred events",
          "--skew is 0 to 100, and needs at least two keys",
          "use for example --keys 1000 --skew 80");
    }
    if (batch < 1 || batch > ProducerOptions.BATCH_BYTES_MAX) {
      throw CliException.usage(
          "cannot send batches of " + batch + " bytes",
          "--batch is 1 to " + ProducerOptions.BATCH_BYTES_MAX,
          "use for example --batch 524288");
    }
  }

  ProducerOptions options() {
    return ProducerOptions.builder()
        .compression(compression)
        .linger(linger)
        .batchBytes(batch)
        .build();
  }
}
