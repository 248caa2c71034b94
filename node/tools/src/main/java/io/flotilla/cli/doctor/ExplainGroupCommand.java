package io.flotilla.cli.doctor;

import io.flotilla.cli.command.ClusterAction;
import io.flotilla.cli.command.Examples;
import io.flotilla.cli.error.ExitCode;
import io.flotilla.cli.output.Printer;
import io.flotilla.client.Admin;
import io.flotilla.client.FlotillaClient;
import io.flotilla.client.GroupDescription;
import io.flotilla.doctor.Verdict;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Parameters;

/** {@code flotilla explain group GROUP}. */
@Examples(
    value = {"flotilla explain group billing", "flotilla explain group billing -o json"},
    seeAlso = {"flotilla group describe", "flotilla group reset"})
public final class ExplainGroupCommand extends ClusterAction<GroupCase> {

  /** The interval between the two samples that show whether the lag grows or shrinks. */
  private static final Duration APART = Duration.ofSeconds(2);

  @Parameters(
      paramLabel = "GROUP",
      description =
          "The consumer group or work group. If it has lag, it is sampled twice, two seconds"
              + " apart. Exit code 0 if it keeps up or catches up and no event is parked,"
              + " otherwise 1.")
  String name = "";

  @Override
  protected String group() {
    return name;
  }

  @Override
  protected String intent() {
    return "explain consumer group \"" + name + "\"";
  }

  @Override
  protected ExitCode run(FlotillaClient client, Printer printer) throws InterruptedException {
    GroupCase found = diagnose(client.admin());
    printer.one(found, reply -> reply.text(printer.wide(), utc()));
    return found.result().equals(Verdict.OK.text()) ? ExitCode.DONE : ExitCode.NO;
  }

  private GroupCase diagnose(Admin admin) throws InterruptedException {
    GroupDescription first = admin.describeGroup(name);
    if (!GroupDiagnoser.needsSecondSample(first)) {
      return new GroupDiagnoser(null, first, Duration.ZERO, Instant.now())
          .diagnose(FailingSample.take(admin, first));
    }
    long sampledAt = System.nanoTime();
    TimeUnit.MILLISECONDS.sleep(APART.toMillis());
    GroupDescription second = admin.describeGroup(name);
    Duration apart = Duration.ofNanos(System.nanoTime() - sampledAt);
    return new GroupDiagnoser(first, second, apart, Instant.now())
        .diagnose(FailingSample.take(admin, second));
  }
}
