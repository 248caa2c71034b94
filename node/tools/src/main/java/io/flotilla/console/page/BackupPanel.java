package io.flotilla.console.page;

import static io.flotilla.proto.v1.RestoreState.RESTORE_STATE_FOLLOWING;
import static io.flotilla.proto.v1.RestoreState.RESTORE_STATE_RUNNING;

import io.flotilla.doctor.BackupChecks;
import io.flotilla.doctor.BackupEvidence;
import io.flotilla.doctor.Check;
import io.flotilla.doctor.Finding;
import io.flotilla.doctor.Verdict;
import io.flotilla.proto.v1.Backup;
import io.flotilla.proto.v1.RestoreState;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * The backup on the front page.
 *
 * @param url empty unless the backup runs
 * @param fromMs the oldest point, in milliseconds since 1970; 0 if none is known
 * @param lines up to when a restore is possible, then restores in progress and problems
 */
record BackupPanel(String url, long fromMs, List<Line> lines) {

  /**
   * One sentence of a check.
   *
   * @param result ok, warn or fail; unknown also for a note, such as that there is no backup
   */
  record Line(String result, String text) {}

  private static final Set<RestoreState> ACTIVE =
      Set.of(RESTORE_STATE_RUNNING, RESTORE_STATE_FOLLOWING);

  static BackupPanel of(BackupEvidence backup, List<Finding> findings) {
    Backup status = backup.status();
    boolean runs = status != null && status.getRunning();
    boolean restores = backup.restores().stream().anyMatch(one -> ACTIVE.contains(one.getState()));
    List<Line> lines = new ArrayList<>();
    for (Finding one : findings) {
      boolean always = one.check() == Check.BACKUP_BEHIND;
      boolean shown = always || one.wrong() || (restores && one.check() == Check.RESTORES);
      if (shown && BackupChecks.CHECKS.contains(one.check())) {
        Verdict verdict = always && !runs && !one.wrong() ? Verdict.UNKNOWN : one.verdict();
        lines.add(always ? 0 : lines.size(), new Line(verdict.text(), one.what().get(0)));
      }
    }
    if (status == null || !runs) {
      return new BackupPanel("", 0, lines);
    }
    return new BackupPanel(status.getUrl(), status.getRestorableFromUnixMs(), lines);
  }
}
