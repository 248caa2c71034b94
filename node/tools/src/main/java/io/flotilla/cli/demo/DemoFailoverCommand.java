package io.flotilla.cli.demo;

import io.flotilla.cli.command.Examples;

/** {@code flotilla demo}: publishes while a leader is killed, and counts what is lost. */
@Examples(
    value = {"flotilla demo", "flotilla demo -o json"},
    seeAlso = {"flotilla demo work", "flotilla up"})
final class DemoFailoverCommand extends DemoAction<DemoOutput> {

  @Override
  DemoOutput steps(DemoCluster demo) throws Exception {
    return new DemoSteps(demo).run();
  }
}
