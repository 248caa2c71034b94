package io.flotilla.cli.bench;

import java.util.Locale;

/**
 * The resources that processes used during a measurement. Memory and threads are the maximum of one
 * process.
 */
public record Cost(
    int processes,
    double cpuSeconds,
    double cpuSecondsPerGb,
    double cores,
    long residentMib,
    long threads) {

  public String text() {
    String share =
        cpuSecondsPerGb == 0 ? "" : String.format(Locale.ROOT, "%.1f CPU-s/GB, ", cpuSecondsPerGb);
    return share
        + String.format(
            Locale.ROOT, "%.2f cores, %d MiB resident, %d threads", cores, residentMib, threads);
  }
}
