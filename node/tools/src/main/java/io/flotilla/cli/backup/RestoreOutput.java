package io.flotilla.cli.backup;

import io.flotilla.cli.error.ExitCode;
import io.flotilla.cli.output.Text;
import io.flotilla.client.Restore;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** The output of the commands that restore or promote. */
public record RestoreOutput(
    String id,
    String state,
    String url,
    String clusterId,
    PointOutput point,
    String topic,
    boolean follow,
    int topicsDone,
    int topics,
    long bytes,
    String obstacle,
    List<String> gaps,
    List<String> warnings,
    @Nullable Instant reached) {

  public static RestoreOutput of(Restore restore) {
    return new RestoreOutput(
        restore.id(),
        restore.state().name().toLowerCase(Locale.ROOT),
        restore.url(),
        restore.clusterId(),
        PointOutput.of(restore.point()),
        restore.topic(),
        restore.follow(),
        restore.topicsDone(),
        restore.topicCount(),
        restore.bytes(),
        restore.obstacle(),
        restore.gaps(),
        restore.warnings(),
        restore.reached());
  }

  private Restore.State stage() {
    return Restore.State.valueOf(state.toUpperCase(Locale.ROOT));
  }

  public ExitCode exitCode() {
    return switch (stage()) {
      case PLANNED -> ExitCode.WOULD_CHANGE;
      case RUNNING, FOLLOWING, DONE -> ExitCode.DONE;
      case FAILED, CANCELLED, UNKNOWN -> ExitCode.NO;
    };
  }

  public List<String> text(boolean utc) {
    List<String> lines = new ArrayList<>();
    lines.add("source     " + url + ", cluster " + clusterId);
    if (!point.name().isEmpty()) {
      lines.add("point      " + point.text(utc));
    }
    warnings.forEach(warning -> lines.add("warning    " + warning));
    gaps.forEach(gap -> lines.add("lacking    " + gap));
    if (!obstacle.isEmpty()) {
      lines.add("obstacle   " + obstacle);
    }
    lines.addAll(result(utc));
    return lines.stream().map(Text::printable).toList();
  }

  private List<String> result(boolean utc) {
    String what =
        (topic.isEmpty() ? Text.count(topics, "topic") : "topic " + topic)
            + (bytes > 0 ? " (" + Text.bytes(bytes) + ")" : "");
    return switch (stage()) {
      case PLANNED ->
          List.of(
              "would restore "
                  + what
                  + (follow ? ", and follow as a standby" : "")
                  + ". Nothing changed.");
      case RUNNING -> List.of(id + " restores " + what + ". Next: flotilla operation watch " + id);
      case FAILED ->
          List.of(
              id
                  + " has failed, with "
                  + topicsDone
                  + " of "
                  + Text.count(topics, "topic")
                  + " complete. It keeps trying.",
              "To give up, and delete the unfinished topics: flotilla operation cancel " + id);
      case FOLLOWING ->
          List.of(
              "this cluster is a standby with " + Text.count(topics, "topic") + ". " + reach(utc),
              "It serves readers, but no producers or consumer groups. To open it: flotilla"
                  + " cluster promote");
      case DONE -> follow ? promoted(utc) : restored(what);
      case CANCELLED -> List.of(id + " was cancelled, or its topic was deleted");
      case UNKNOWN -> List.of(id + " is in a state that this version does not know");
    };
  }

  private List<String> restored(String what) {
    String done = "restored " + what + (gaps.isEmpty() ? "" : ", except for what is lacking");
    String paused =
        "Retention is paused, so that no old event is deleted yet. To resume it: flotilla"
            + " topic alter "
            + (topic.isEmpty() ? "--all" : topic)
            + " --reset retention.paused";
    return topic.isEmpty()
        ? List.of(done, paused, "This cluster needs a backup of its own: flotilla backup status")
        : List.of(done, paused);
  }

  private List<String> promoted(boolean utc) {
    return List.of(
        "promoted: this cluster accepts producers and consumer groups. " + reach(utc),
        "The old cluster is not stopped. Stop it if it still runs, and move all clients here.",
        "This cluster needs a backup of its own: flotilla backup status");
  }

  private String reach(boolean utc) {
    return reached == null
        ? "It has no whole point of its source."
        : "It has all that its source had acknowledged before " + Text.time(reached, utc) + ".";
  }
}
