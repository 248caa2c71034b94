package io.flotilla.cli.cluster;

import io.flotilla.cli.command.ClusterAction;
import io.flotilla.cli.command.Examples;
import io.flotilla.cli.error.ExitCode;
import io.flotilla.cli.output.Printer;
import io.flotilla.client.FeatureLevels;
import io.flotilla.client.FlotillaClient;
import picocli.CommandLine.Option;

/** {@code flotilla cluster upgrade}. */
@Examples(
    value = {"flotilla cluster upgrade --dry-run", "flotilla cluster upgrade"},
    notes = {
      "During an upgrade, nodes of two versions run side by side. Until this command is run, the",
      "cluster uses only features of the older version, so every node can be rolled back.",
      "Afterwards no node can be rolled back."
    },
    seeAlso = {"flotilla cluster describe", "flotilla doctor"})
final class ClusterUpgradeCommand extends ClusterAction<ClusterUpgradeCommand.Output> {

  /** Which features the cluster uses. */
  record Output(int featureLevel, int knownFeatureLevel) {}

  @Option(
      names = "--dry-run",
      description = "Only checks; exits with 3 if there are new features to enable.")
  boolean dryRun;

  @Override
  protected String intent() {
    return "use the features of the new version";
  }

  @Override
  protected ExitCode run(FlotillaClient client, Printer printer) {
    FeatureLevels before = client.admin().describeCluster(false).features();
    FeatureLevels after = client.admin().upgradeCluster(dryRun);
    printer.one(
        new Output(after.current(), after.supported()),
        after.supported() > after.current()
            ? "all nodes support feature level "
                + after.supported()
                + ", and the cluster uses level "
                + after.current()
                + ". Nothing changed."
            : after.current() > before.current()
                ? "all features of this version can be used now (feature level "
                    + after.current()
                    + ")"
                : "all features can be used already (feature level " + after.current() + ")");
    return after.supported() > after.current() ? ExitCode.WOULD_CHANGE : ExitCode.DONE;
  }
}
