// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.logging;

import ch.qos.logback.classic.pattern.ClassicConverter;
import ch.qos.logback.classic.spi.ILoggingEvent;

/** Formats the message on one line, whatever its arguments contain. */
public final class EscapedMessageConverter extends ClassicConverter {

  @Override
  public String convert(ILoggingEvent event) {
    return LogEscaper.escapeField(String.valueOf(event.getFormattedMessage()));
  }
}
