package io.flotilla.launcher;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.core.spi.FilterReply;
import java.io.IOException;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.slf4j.LoggerFactory;

class RatisLogFilterTest {
  @ParameterizedTest
  @CsvSource({
    "org.apache.ratis.Test, WARN, 1.aa: Failed appendEntries, current state is CLOSING, DENY",
    "org.apache.ratis.Test, WARN, 1.aa: Failed appendEntries, No space left on device, NEUTRAL",
    "org.apache.ratis.Test, INFO, 1.aa: Failed appendEntries, current state is CLOSING, NEUTRAL",
    "org.apache.ratis.Test, WARN, Raft group 1000 could not be rebuilt yet, none, DENY",
    "io.flotilla.Test, WARN, topic orders failed, current state is CLOSING, NEUTRAL"
  })
  void onlyExpectedErrorsOfRatisAreDropped(
      String name, String level, String message, String cause, FilterReply expected) {
    Logger logger = (Logger) LoggerFactory.getLogger(name);
    logger.setLevel(Level.toLevel(level));
    var event = new LoggingEvent(name, logger, Level.ERROR, message, new IOException(cause), null);

    assertThat(new RatisLogFilter().decide(event)).isEqualTo(expected);
  }
}
