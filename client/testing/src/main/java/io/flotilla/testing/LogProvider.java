package io.flotilla.testing;

import java.util.ServiceLoader;
import org.slf4j.LoggerFactory;
import org.slf4j.spi.SLF4JServiceProvider;

/**
 * Finds the SLF4J provider of the tests, if they have one. This library includes none. Thread-safe.
 */
final class LogProvider {

  private static final String VERBOSITY = "slf4j.internal.verbosity";
  private static final String PROVIDER = "slf4j.provider";

  private LogProvider() {}

  /** Initialises SLF4J without its warning about a missing provider, which is normal in tests. */
  static synchronized void begin() {
    if (System.getProperty(VERBOSITY) != null || isAvailable()) {
      return;
    }
    System.setProperty(VERBOSITY, "ERROR");
    try {
      LoggerFactory.getILoggerFactory();
    } finally {
      System.clearProperty(VERBOSITY);
    }
  }

  private static boolean isAvailable() {
    return System.getProperty(PROVIDER) != null
        || ServiceLoader.load(SLF4JServiceProvider.class, LoggerFactory.class.getClassLoader())
            .stream()
            .findAny()
            .isPresent();
  }
}
