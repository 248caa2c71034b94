package io.flotilla.cli.work;

import io.flotilla.cli.output.Text;

/** The summary of {@code flotilla work}. */
record WorkOutput(long acknowledged, long failed, long expired) {

  String text() {
    return Text.count(acknowledged, "event")
        + " acknowledged"
        + (failed == 0 ? "" : ", " + Text.count(failed, "attempt") + " failed")
        + (expired == 0 ? "" : ", " + Text.count(expired, "lease") + " expired");
  }
}
