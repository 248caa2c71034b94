package io.flotilla.testing;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.encoder.PatternLayoutEncoder;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import org.slf4j.LoggerFactory;

/**
 * Keeps the last lines that the nodes log, instead of printing them. They are shown when a test
 * fails. Applies to the whole process, as loggers do. Thread-safe.
 */
final class NodeLogs {

  private static final int LINES_MAX = 200;
  private static final String LOGBACK = "ch.qos.logback.classic.LoggerContext";
  private static final Queue<String> LINES = new ArrayDeque<>();

  /** A strong reference: the JDK garbage-collects an unreferenced logger, and its level. */
  private static final java.util.logging.Logger RATIS_NETWORK =
      java.util.logging.Logger.getLogger("org.apache.ratis.thirdparty");

  private NodeLogs() {}

  /** Captures the nodes' logs from now on. Does nothing if the logger is not Logback. */
  static synchronized void take() {
    RATIS_NETWORK.setLevel(java.util.logging.Level.OFF);
    if (LoggerFactory.getILoggerFactory().getClass().getName().equals(LOGBACK)) {
      CapturingAppender.attach();
    }
  }

  /** The last lines, oldest first. */
  static synchronized List<String> lines() {
    return List.copyOf(LINES);
  }

  private static synchronized void add(String line) {
    if (LINES.size() == LINES_MAX) {
      LINES.remove();
    }
    LINES.add(line);
  }

  /** A separate class, so that Logback's classes are loaded only when Logback is used. */
  private static final class CapturingAppender extends AppenderBase<ILoggingEvent> {

    private static final String NAME = "flotilla-testing";

    private final PatternLayoutEncoder encoder = new PatternLayoutEncoder();

    static void attach() {
      LoggerContext context = (LoggerContext) LoggerFactory.getILoggerFactory();
      if (context.getLogger("io.flotilla.node").getAppender(NAME) != null) {
        return;
      }
      CapturingAppender taker = new CapturingAppender();
      taker.setName(NAME);
      taker.setContext(context);
      taker.encoder.setContext(context);
      taker.encoder.setPattern("%d{HH:mm:ss.SSS} %-5level [%thread] %logger{0} %msg%n%ex{10}");
      taker.encoder.start();
      taker.start();
      taker.listen(context.getLogger("io.flotilla.node"), Level.INFO);
      taker.listen(context.getLogger("io.flotilla.task"), Level.INFO);
      taker.listen(context.getLogger("org.apache.ratis"), Level.WARN);
      taker.listen(context.getLogger("flotilla.audit"), Level.INFO);
      // Without a configuration, Logback prints DEBUG lines, even for each network frame.
      for (String name :
          List.of(
              "io.grpc.netty.shaded", "io.micrometer", "io.flotilla.client", "org.apache.kafka")) {
        Logger library = context.getLogger(name);
        if (library.getLevel() == null && library.isDebugEnabled()) {
          library.setLevel(Level.INFO);
        }
      }
    }

    private void listen(Logger logger, Level level) {
      logger.setAdditive(false);
      logger.setLevel(level);
      logger.addAppender(this);
    }

    @Override
    protected void append(ILoggingEvent event) {
      add(new String(encoder.encode(event), StandardCharsets.UTF_8).stripTrailing());
    }
  }
}
