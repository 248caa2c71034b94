package io.flotilla.cli.doctor;

import io.flotilla.cli.output.Text;
import io.flotilla.doctor.Check;
import io.flotilla.doctor.Finding;
import java.util.ArrayList;
import java.util.List;

/**
 * A diagnosed problem: its name, what was found, the suggested fix and a runbook link. It is
 * printed in the same layout as an error message. Immutable.
 */
record Reason(String cause, String because, String hint, String runbook) {

  static Reason of(Finding finding) {
    return of(finding.check(), String.join("; ", finding.what()));
  }

  static Reason of(Check check, String because) {
    return new Reason(check.label(), because, check.remedy(), check.runbook());
  }

  /** Formats four parts: the problem, the server that was asked, the cause, and the fix. */
  static List<String> text(String message, String where, List<Reason> reasons) {
    List<String> lines = new ArrayList<>();
    lines.add(Text.printable(message));
    lines.add("  asked   " + Text.printable(where));
    for (Reason reason : reasons) {
      lines.add("  because " + Text.printable(reason.because()));
      lines.add("  do      " + Text.printable(reason.hint()));
      if (!reason.runbook().isEmpty()) {
        lines.add("  more    " + reason.runbook());
      }
    }
    return lines;
  }
}
