package io.flotilla.cli.work;

import io.flotilla.cli.output.Doc;
import io.flotilla.cli.output.Text;

/** The summary of {@code flotilla work}. */
@Doc("What the worker has done, written when it ends.")
record WorkOutput(
    @Doc("Events whose ack the cluster has confirmed.") long acknowledged,
    @Doc("Runs of the command that ended with an exit code other than 0.") long failed,
    @Doc("Runs whose lease expired.") long expired) {

  String text() {
    return Text.count(acknowledged, "event")
        + " acknowledged"
        + (failed == 0 ? "" : ", " + Text.count(failed, "attempt") + " failed")
        + (expired == 0 ? "" : ", " + Text.count(expired, "lease") + " expired");
  }
}
