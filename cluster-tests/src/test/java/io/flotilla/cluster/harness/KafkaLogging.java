package io.flotilla.cluster.harness;

/** How Kafka's own programs log in tests: warnings and errors, to the standard output. */
public final class KafkaLogging {

  /** The text of {@code log4j2.properties}. */
  public static final String PROPERTIES =
      """
      status = error
      appender.out.type = Console
      appender.out.name = out
      appender.out.layout.type = PatternLayout
      appender.out.layout.pattern = [%d] %p %m (%c)%n
      rootLogger.level = warn
      rootLogger.appenderRef.out.ref = out
      """;

  private KafkaLogging() {}
}
