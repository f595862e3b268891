// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.logging;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.PatternLayout;
import ch.qos.logback.classic.spi.ILoggingEvent;

/** Formats a log event like a line of a command's output, without a timestamp or a class name. */
final class PlainLogLayout extends PatternLayout {

  private static final String ERASE_LINE = "\r\u001b[K";

  private final boolean interactive;

  /** On an interactive terminal, each event first erases the status line that it interrupts. */
  PlainLogLayout(boolean interactive) {
    this.interactive = interactive;
    setPattern("%escapedMsg%escapedKvp%n%escapedEx");
  }

  @Override
  public String doLayout(ILoggingEvent event) {
    boolean isWarning = event.getLevel().equals(Level.WARN);
    if (isWarning && event.getLoggerName().startsWith("org.apache.kafka.")) {
      // Kafka's clients warn about errors that they retry, which every restart causes. The command
      // reports a request that fails for good.
      return "";
    }
    var line = new StringBuilder(interactive ? ERASE_LINE : "");
    if (isWarning) {
      line.append("Warning: ");
    } else if (event.getLevel().equals(Level.ERROR)) {
      line.append("Error: ");
    }
    return line.append(super.doLayout(event)).toString();
  }
}
