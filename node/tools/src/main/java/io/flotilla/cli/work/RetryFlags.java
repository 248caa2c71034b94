package io.flotilla.cli.work;

import io.flotilla.client.WorkOptions;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options for events that fail. Filled by the parser, then only read. */
final class RetryFlags {

  @Option(
      names = "--max-attempts",
      paramLabel = "N",
      description =
          "After this many failures an event is parked, and its key waits for an operator."
              + " Default: 10.")
  @Nullable Integer maxAttempts;

  @Option(
      names = "--dead-letter-topic",
      paramLabel = "TOPIC",
      description = "Copies parked events to this existing topic, so that their keys go on.")
  String deadLetterTopic = "";

  @Option(
      names = "--min-backoff",
      paramLabel = "DURATION",
      description = "The wait after the first failure. It doubles each time. Default: 1s.")
  @Nullable Duration minBackoff;

  @Option(
      names = "--max-backoff",
      paramLabel = "DURATION",
      description = "The longest wait. Default: 5m.")
  @Nullable Duration maxBackoff;

  @Option(
      names = "--job-timeout",
      paramLabel = "DURATION",
      description =
          "How long the command may take. Then it is killed, and the attempt has failed."
              + " Default: 10m.")
  @Nullable Duration timeout;

  WorkOptions applyTo(WorkOptions defaults) {
    WorkOptions options = defaults.deadLetterTopic(deadLetterTopic);
    options = maxAttempts == null ? options : options.maxAttempts(maxAttempts);
    options = minBackoff == null ? options : options.minBackoff(minBackoff);
    options = maxBackoff == null ? options : options.maxBackoff(maxBackoff);
    return timeout == null ? options : options.timeout(timeout);
  }
}
