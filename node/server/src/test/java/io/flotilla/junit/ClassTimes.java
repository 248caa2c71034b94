package io.flotilla.junit;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Locale;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Prints the wall time and the CPU time of each test class. They tell whether a slow class waits or
 * computes. The CPU time includes the processes that the class starts. JUnit finds this extension
 * in {@code META-INF/services}. Stateless.
 */
public final class ClassTimes implements BeforeAllCallback, AfterAllCallback {
  private static final ExtensionContext.Namespace OWN =
      ExtensionContext.Namespace.create(ClassTimes.class);
  private static final Path STAT = Path.of("/proc/self/stat");
  private static final long MILLIS_PER_TICK = 10;

  /** The position of cutime in that file, after the command's name. cstime follows. */
  private static final int CHILDREN_TICKS = 13;

  private record Start(long nanos, long cpuMillis) {}

  @Override
  public void beforeAll(ExtensionContext context) throws IOException {
    context.getStore(OWN).put(Start.class, new Start(System.nanoTime(), cpuMillis()));
  }

  @Override
  public void afterAll(ExtensionContext context) throws IOException {
    Start start = Objects.requireNonNull(context.getStore(OWN).get(Start.class, Start.class));
    System.out.println(
        String.format(
            Locale.ROOT,
            "time: %6.1f s wall %6.1f s CPU %s",
            (System.nanoTime() - start.nanos()) / 1e9,
            (cpuMillis() - start.cpuMillis()) / 1e3,
            context.getRequiredTestClass().getName()));
  }

  private static long cpuMillis() throws IOException {
    ProcessHandle self = ProcessHandle.current();
    return endedChildrenMillis()
        + Stream.concat(Stream.of(self), self.descendants())
            .flatMap(process -> process.info().totalCpuDuration().stream())
            .mapToLong(Duration::toMillis)
            .sum();
  }

  /** Only Linux tells this. */
  private static long endedChildrenMillis() throws IOException {
    if (!Files.exists(STAT)) {
      return 0;
    }
    String stat = Files.readString(STAT);
    String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
    return MILLIS_PER_TICK
        * (Long.parseLong(fields[CHILDREN_TICKS]) + Long.parseLong(fields[CHILDREN_TICKS + 1]));
  }
}
