// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.logging;

import ch.qos.logback.classic.pattern.ClassicConverter;
import ch.qos.logback.classic.spi.ILoggingEvent;
import com.fasterxml.jackson.core.io.JsonStringEncoder;

/**
 * Formats key-value pairs as {@code key="value"}. Unlike Logback's {@code %kvp}, it escapes quotes
 * and line breaks, so a value such as a client ID cannot forge a field or a line.
 */
public final class EscapedKeyValueConverter extends ClassicConverter {

  @Override
  public String convert(ILoggingEvent event) {
    var pairs = event.getKeyValuePairs();
    if (pairs == null) {
      return "";
    }
    var text = new StringBuilder();
    for (var pair : pairs) {
      var value = JsonStringEncoder.getInstance().quoteAsString(String.valueOf(pair.value));
      text.append(' ').append(LogEscaper.escape(pair.key)).append("=\"");
      text.append(LogEscaper.escapeField(new String(value))).append('"');
    }
    return text.toString();
  }
}
