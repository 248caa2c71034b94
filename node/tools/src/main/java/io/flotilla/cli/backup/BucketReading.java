package io.flotilla.cli.backup;

import io.flotilla.cli.error.CliException;
import io.flotilla.cli.local.Server;
import io.flotilla.cli.output.Terminal;
import io.flotilla.client.FlotillaClientException;
import java.util.Map;
import java.util.function.Supplier;

/** Reads a bucket through the cluster. After a disaster there is none, so this process does it. */
final class BucketReading {
  static final String HELP =
      "With a URL it needs no cluster. It then takes the settings for S3 from its environment,%n"
          + "such as FLOTILLA_BACKUP_S3_ENDPOINT and AWS_ACCESS_KEY_ID.";

  /** The same request without a cluster. */
  interface Direct<T> {
    T read(Server server, Map<String, String> environment) throws InterruptedException;
  }

  private BucketReading() {}

  static <T> T of(String url, Terminal terminal, Supplier<T> cluster, Direct<T> direct)
      throws InterruptedException {
    try {
      return cluster.get();
    } catch (FlotillaClientException e) {
      if (url.isEmpty() || e.kind() != FlotillaClientException.Kind.UNREACHABLE) {
        throw e;
      }
    }
    terminal.note("no cluster answers, so this command reads the backup itself");
    try {
      return direct.read(Server.installed(), terminal.environment());
    } catch (IllegalStateException e) {
      throw CliException.local(
          "cannot read the backup",
          String.valueOf(e.getMessage()),
          "check the URL, and for S3 the variables FLOTILLA_BACKUP_S3_* and AWS_*");
    }
  }
}
