package io.flotilla.cli.backup;

import static io.flotilla.proto.v1.RestoreState.RESTORE_STATE_DONE;
import static io.flotilla.proto.v1.RestoreState.RESTORE_STATE_FAILED;
import static io.flotilla.proto.v1.RestoreState.RESTORE_STATE_FOLLOWING;
import static io.flotilla.proto.v1.RestoreState.RESTORE_STATE_RUNNING;

import io.flotilla.cli.error.ExitCode;
import io.flotilla.cli.output.Printer;
import io.flotilla.cli.output.Text;
import io.flotilla.proto.v1.Restore;
import java.util.ArrayList;
import java.util.List;

/** What the commands that restore or promote print, and their exit code. */
public record RestoreText(Restore restore, boolean utc) {

  ExitCode print(Printer printer) {
    printer.one(restore, same -> lines());
    return exitCode();
  }

  public ExitCode exitCode() {
    return switch (restore.getState()) {
      case RESTORE_STATE_PLANNED -> ExitCode.WOULD_CHANGE;
      case RESTORE_STATE_RUNNING, RESTORE_STATE_FOLLOWING, RESTORE_STATE_DONE -> ExitCode.DONE;
      case RESTORE_STATE_FAILED, RESTORE_STATE_CANCELLED, RESTORE_STATE_UNSPECIFIED, UNRECOGNIZED ->
          ExitCode.NO;
    };
  }

  public List<String> lines() {
    List<String> lines = new ArrayList<>();
    lines.add("source     " + restore.getUrl() + ", cluster " + restore.getClusterId());
    if (!restore.getPoint().getName().isEmpty()) {
      lines.add("point      " + BackupText.point(restore.getPoint(), utc));
    }
    restore.getWarningsList().forEach(warning -> lines.add("warning    " + warning));
    restore.getGapsList().forEach(gap -> lines.add("lacking    " + gap));
    if (!restore.getObstacle().isEmpty()) {
      lines.add("obstacle   " + restore.getObstacle());
    }
    lines.addAll(result());
    return lines.stream().map(Text::printable).toList();
  }

  private List<String> result() {
    String id = restore.getId();
    String topic = restore.getTopic();
    String topics = Text.count(restore.getTopicCount(), "topic");
    String what =
        (topic.isEmpty() ? topics : "topic " + topic)
            + (restore.getBytes() > 0 ? " (" + Text.bytes(restore.getBytes()) + ")" : "");
    return switch (restore.getState()) {
      case RESTORE_STATE_PLANNED ->
          List.of(
              "would restore "
                  + what
                  + (restore.getFollow() ? ", and follow as a standby" : "")
                  + ". Nothing changed.");
      case RESTORE_STATE_RUNNING ->
          List.of(id + " restores " + what + ". Next: flotilla operation watch " + id);
      case RESTORE_STATE_FAILED ->
          List.of(
              id
                  + " has failed, with "
                  + restore.getTopicsDone()
                  + " of "
                  + topics
                  + " complete. It keeps trying.",
              "To give up, and delete the unfinished topics: flotilla operation cancel " + id);
      case RESTORE_STATE_FOLLOWING ->
          List.of(
              "this cluster is a standby with " + topics + ". " + reach(),
              "It serves readers, but no producers or consumer groups. To open it: flotilla"
                  + " cluster promote");
      case RESTORE_STATE_DONE -> restore.getFollow() ? promoted() : restored(what);
      case RESTORE_STATE_CANCELLED -> List.of(id + " was cancelled, or its topic was deleted");
      case RESTORE_STATE_UNSPECIFIED, UNRECOGNIZED ->
          List.of(id + " is in a state that this version does not know");
    };
  }

  private List<String> restored(String what) {
    String topic = restore.getTopic();
    String done =
        "restored "
            + what
            + (restore.getGapsList().isEmpty() ? "" : ", except for what is lacking");
    String paused =
        "Retention is paused, so that no old event is deleted yet. To resume it: flotilla"
            + " topic alter "
            + (topic.isEmpty() ? "--all" : topic)
            + " --reset retention.paused";
    return topic.isEmpty()
        ? List.of(done, paused, "This cluster needs a backup of its own: flotilla backup status")
        : List.of(done, paused);
  }

  private List<String> promoted() {
    return List.of(
        "promoted: this cluster accepts producers and consumer groups. " + reach(),
        "The old cluster is not stopped. Stop it if it still runs, and move all clients here.",
        "This cluster needs a backup of its own: flotilla backup status");
  }

  private String reach() {
    return restore.getReachedUnixMs() == 0
        ? "It has no whole point of its source."
        : "It has all that its source had acknowledged before "
            + Text.time(restore.getReachedUnixMs(), utc)
            + ".";
  }
}
