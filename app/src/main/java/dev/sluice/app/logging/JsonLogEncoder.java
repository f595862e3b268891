// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.logging;

import ch.qos.logback.classic.encoder.JsonEncoder;
import ch.qos.logback.classic.spi.ILoggingEvent;
import java.nio.charset.StandardCharsets;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Logback's JSON encoder with an ISO 8601 timestamp. It omits the raw arguments, the MDC and the
 * context properties, which the text format does not print and which could contain secrets.
 */
final class JsonLogEncoder extends JsonEncoder {

  private static final Pattern STRING = Pattern.compile("\"((?:[^\"\\\\]++|\\\\.)*+)\"");

  JsonLogEncoder() {
    setWithArguments(false);
    setWithMDC(false);
    setWithContext(false);
    setWithSequenceNumber(false);
    setWithTimestamp(false);
    setWithNanoseconds(false);
    setWithMessage(false);
    setWithFormattedMessage(true);
  }

  /** Logback escapes only what JSON requires, which leaves Unicode line breaks as they are. */
  @Override
  public byte[] encode(ILoggingEvent event) {
    var json = new String(super.encode(event), StandardCharsets.UTF_8).stripTrailing();
    var line =
        STRING
            .matcher(LogEscaper.escape(json))
            .replaceAll(
                string ->
                    Matcher.quoteReplacement('"' + LogEscaper.truncate(string.group(1)) + '"'));
    return (line + "\n").getBytes(StandardCharsets.UTF_8);
  }

  @Override
  protected void appendCustomFields(StringBuilder json, ILoggingEvent event) {
    json.append(VALUE_SEPARATOR);
    appenderMember(json, TIMESTAMP_ATTR_NAME, event.getInstant().toString());
  }
}
