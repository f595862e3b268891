// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.logging;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.filter.Filter;
import ch.qos.logback.core.spi.FilterReply;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Hides the warning or authentication error that an Admin client logs for every failed connection
 * attempt, unless debug logging is on. Sluice reports the failed request instead. Raising the
 * logger's level would also hide the producer and consumer events that the audit counts.
 */
public final class AdminConnectionWarningFilter extends Filter<ILoggingEvent> {

  private static final Pattern PROBE_PREFIX =
      Pattern.compile("\\[(sluice-roller handshake|(Producer|Consumer) clientId=sluice-canary-)");

  @Override
  public FilterReply decide(ILoggingEvent event) {
    return (isAdminConnectionWarning(event) || isFromProbe(event))
            && !LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME).isDebugEnabled()
        ? FilterReply.DENY
        : FilterReply.NEUTRAL;
  }

  private static boolean isAdminConnectionWarning(ILoggingEvent event) {
    return event.getLoggerName().equals("org.apache.kafka.clients.NetworkClient")
        && event.getMessage().startsWith("[AdminClient ")
        && (event.getLevel().equals(Level.WARN)
            || event.getMessage().contains("failed authentication"));
  }

  /** The roller's probes and canary expect failures, and report the ones that matter. */
  private static boolean isFromProbe(ILoggingEvent event) {
    return event.getLoggerName().startsWith("org.apache.kafka.")
        && PROBE_PREFIX.matcher(String.valueOf(event.getMessage())).lookingAt();
  }
}
