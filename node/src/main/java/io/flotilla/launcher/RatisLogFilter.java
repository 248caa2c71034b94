package io.flotilla.launcher;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.IThrowableProxy;
import ch.qos.logback.core.filter.Filter;
import ch.qos.logback.core.spi.FilterReply;
import org.slf4j.LoggerFactory;

/**
 * Drops the warnings and errors that Ratis logs in normal operation: about requests that reach a
 * closing replica, and about a rebuild that has logged its own reason. With {@code
 * FLOTILLA_LOG_RAFT=INFO} it drops nothing. Installed by logback.xml. Stateless.
 */
public final class RatisLogFilter extends Filter<ILoggingEvent> {
  @Override
  public FilterReply decide(ILoggingEvent event) {
    String logger = event.getLoggerName();
    if (!logger.startsWith("org.apache.ratis") || LoggerFactory.getLogger(logger).isInfoEnabled()) {
      return FilterReply.NEUTRAL;
    }
    IThrowableProxy fault = event.getThrowableProxy();
    boolean closing =
        fault != null && String.valueOf(fault.getMessage()).endsWith("current state is CLOSING");
    boolean rebuild = event.getFormattedMessage().endsWith("could not be rebuilt yet");
    return closing || rebuild ? FilterReply.DENY : FilterReply.NEUTRAL;
  }
}
