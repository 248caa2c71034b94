package io.flotilla.cli.publish;

import io.flotilla.cli.output.Terminal;
import io.flotilla.cli.output.Text;
import io.flotilla.client.Admin;
import io.flotilla.client.FlotillaClientException;
import io.flotilla.client.NodeDescription;
import io.flotilla.proto.types.v1.ErrorReason;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/**
 * Reports what {@code publish} is waiting for when no response has arrived for two seconds, once
 * per stall. Runs its own thread until it is closed.
 */
final class WaitNote implements AutoCloseable {

  private static final Duration SILENT = Duration.ofSeconds(2);
  private static final long CHECK_INTERVAL_MS = 250;

  private final Tally tally;
  private final Admin admin;
  private final Terminal terminal;
  private final Duration patience;
  private final CountDownLatch closed = new CountDownLatch(1);

  /**
   * @param patience the timeout of an event
   */
  WaitNote(Tally tally, Admin admin, Terminal terminal, Duration patience) {
    this.tally = tally;
    this.admin = admin;
    this.terminal = terminal;
    this.patience = patience;
    Thread.ofPlatform().daemon().name("wait-note").start(this::watch);
  }

  private void watch() {
    boolean reported = false;
    try {
      while (!closed.await(CHECK_INTERVAL_MS, TimeUnit.MILLISECONDS)) {
        boolean silent = tally.silence().compareTo(SILENT) >= 0;
        if (silent && !reported) {
          terminal.note(
              "note: waiting for an acknowledgement, %s at most (--timeout): %s"
                  .formatted(Text.duration(patience), obstacle()));
        }
        reported = silent;
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (IllegalStateException e) {
      if (closed.getCount() > 0) { // Otherwise the command has ended, and closed its client.
        throw e;
      }
    }
  }

  private String obstacle() {
    try {
      String silent =
          admin.describeCluster(true).nodes().stream()
              .filter(node -> node.state() == NodeDescription.State.UNREACHABLE)
              .map(node -> String.valueOf(node.nodeId()))
              .collect(Collectors.joining(", "));
      return silent.isEmpty()
          ? "flotilla doctor says what is wrong"
          : "these nodes do not answer: " + silent;
    } catch (FlotillaClientException e) {
      return e.reason() == ErrorReason.ERROR_REASON_PERMISSION_DENIED
          ? "a node may be down, or a quota may delay it; an administrator sees that by flotilla"
              + " doctor and flotilla user list"
          : String.valueOf(e.getMessage());
    }
  }

  @Override
  public void close() {
    closed.countDown();
  }
}
