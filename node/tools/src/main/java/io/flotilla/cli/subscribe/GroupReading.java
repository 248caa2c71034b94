package io.flotilla.cli.subscribe;

import io.flotilla.cli.command.HealthNotes;
import io.flotilla.cli.command.Interruption;
import io.flotilla.cli.output.Terminal;
import io.flotilla.cli.output.Text;
import io.flotilla.client.FlotillaClient;
import io.flotilla.client.FlotillaClientException;
import io.flotilla.client.GroupConsumer;
import io.flotilla.client.GroupListener;
import io.flotilla.client.GroupOptions;
import io.flotilla.client.ReceivedEvent;
import io.flotilla.client.TopicPartition;
import io.flotilla.proto.types.v1.ErrorReason;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Prints events as a member of a consumer group. If output is a pipe, it commits only the events
 * that the next process has read. Events left in the pipe when that process exits are delivered
 * again. Confined to the command's thread.
 */
final class GroupReading implements GroupListener {

  /**
   * The interval between checks of the pipe. If the reader exits within an interval, as head does,
   * the events that it read in that interval are not committed.
   */
  private static final Duration POLL_INTERVAL = Duration.ofMillis(200);

  /** After this time without a partition, a note explains why no events arrive. */
  private static final Duration IDLE = Duration.ofSeconds(3);

  private final EventWriter writer;
  private final Terminal terminal;
  private final boolean quiet;
  private final boolean latest;
  private final GroupConsumer consumer;
  private final Uncommitted uncommitted = new Uncommitted();
  private final Map<TopicPartition, Long> due = new HashMap<>(); // to be committed
  private long left;
  private long taken;
  private long nextCheck = System.nanoTime();
  private long idleSince = System.nanoTime();
  private boolean idleReported;
  private boolean polling;

  /**
   * @param max stops after this many events
   * @param quiet prints no notes about partitions
   * @param latest starts at the end of partitions that have no committed offset
   */
  GroupReading(
      FlotillaClient client,
      GroupOptions.Builder options,
      EventWriter writer,
      Terminal terminal,
      long max,
      boolean quiet,
      boolean latest) {
    this.writer = writer;
    this.terminal = terminal;
    this.left = max;
    this.quiet = quiet;
    this.latest = latest;
    this.consumer = client.join(options.listener(this).build());
  }

  void run() {
    try (Interruption interruption = Interruption.install();
        consumer) {
      HealthNotes health = new HealthNotes(terminal, "reading");
      writer.begin();
      while (left > 0 && !interruption.isSignalled()) {
        for (ReceivedEvent event : poll()) {
          if (left > 0 && !interruption.isSignalled()) {
            left--;
            writer.write(event);
            uncommitted.add(event, terminal.written());
            commitConsumed();
          }
        }
        health.check(consumer.health());
        commitConsumed();
      }
      writer.end();
      awaitReader(interruption);
      boolean allRead = terminal.drained() && left == 0;
      commit(uncommitted.within(allRead ? terminal.written() : terminal.taken()));
    }
  }

  /** Waits until the last events have left the pipe. Polls meanwhile, to stay in the group. */
  private void awaitReader(Interruption interruption) {
    while (!interruption.isSignalled() && !terminal.drained()) {
      consumer.pause(consumer.assignment());
      var unused = poll();
      if (!terminal.drained()) {
        commitConsumed();
      }
    }
  }

  private List<ReceivedEvent> poll() {
    polling = true;
    try {
      return consumer.poll(POLL_INTERVAL);
    } finally {
      polling = false;
    }
  }

  /** Commits the events that were consumed from the pipe at the last check, if it is still open. */
  private void commitConsumed() {
    long now = System.nanoTime();
    if (now - nextCheck >= 0) {
      long takenNow = terminal.taken();
      commit(uncommitted.within(taken));
      taken = takenNow;
      nextCheck = now + POLL_INTERVAL.toNanos();
      reportIdle(now);
    }
  }

  /** Notes that no partition is assigned, as when a group has more members than partitions. */
  private void reportIdle(long now) {
    if (!consumer.assignment().isEmpty() || consumer.memberId().isEmpty()) {
      idleSince = now;
      idleReported = false;
    } else if (!idleReported && now - idleSince > IDLE.toNanos()) {
      idleReported = true;
      note(
          "no partition is assigned to this reader: other members have them all, or the topic"
              + " is gone, being restored, or on a standby");
    }
  }

  /** A failed commit, for example after this machine slept, is retried with the next commit. */
  private void commit(Map<TopicPartition, Long> offsets) {
    due.putAll(offsets);
    if (due.isEmpty()) {
      return;
    }
    try {
      consumer.commit(Map.copyOf(due));
      due.clear();
    } catch (FlotillaClientException e) {
      if (e.reason() == ErrorReason.ERROR_REASON_MEMBER_FENCED) {
        due.clear();
        terminal.note("note: other members may show these events again: " + e.getMessage());
      } else { // A poll reports a topic that was deleted or denied. The other topics continue.
        terminal.note("note: not committed yet: " + e.getMessage());
      }
    }
  }

  @Override
  public void assigned(Set<TopicPartition> partitions) {
    note("assigned " + names(partitions));
  }

  @Override
  public void noCommittedOffset(Set<TopicPartition> partitions) {
    note(
        "nothing is committed in "
            + names(partitions)
            + ", or the offsets have expired: starting "
            + (latest ? "with new events; --from earliest reads all" : "at the --from position"));
  }

  @Override
  public void missing(String topic, @Nullable String similar) {
    idleReported = true;
    terminal.note(
        "there is no topic "
            + topic
            + " yet; "
            + (similar == null ? "" : "did you mean " + similar + "? ")
            + "Waiting");
  }

  @Override
  public void revoked(Set<TopicPartition> partitions) {
    if (!polling) {
      return; // The command is ending, and has committed what its reader took.
    }
    commit(uncommitted.within(terminal.taken()));
    due.keySet().removeAll(partitions);
    int again = uncommitted.forget(partitions);
    note(
        "revoked "
            + names(partitions)
            + (again == 0
                ? ""
                : ": other members will show "
                    + Text.count(again, "event")
                    + " again, not read here yet"));
  }

  @Override
  public void lost(Set<TopicPartition> partitions) {
    due.keySet().removeAll(partitions);
    uncommitted.forget(partitions);
    note("lost " + names(partitions) + ": other members may show their last events again");
  }

  @Override
  public void reset(TopicPartition partition, long from, long to) {
    note(partition + ": offset " + from + " is no longer kept, continuing at " + to);
  }

  private void note(String text) {
    if (!quiet) {
      terminal.note(text);
    }
  }

  private static String names(Set<TopicPartition> partitions) {
    return Text.join(", ", partitions);
  }
}
