package dev.sluice.app.logging;

import ch.qos.logback.classic.encoder.JsonEncoder;
import ch.qos.logback.classic.spi.ILoggingEvent;

/**
 * Logback's JSON encoder with an ISO 8601 timestamp. It omits the raw arguments, the MDC and the
 * context properties, which the text format does not print and which could contain secrets.
 */
final class JsonLogEncoder extends JsonEncoder {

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

  @Override
  protected void appendCustomFields(StringBuilder json, ILoggingEvent event) {
    json.append(VALUE_SEPARATOR);
    appenderMember(json, TIMESTAMP_ATTR_NAME, event.getInstant().toString());
  }
}
