// SPDX-License-Identifier: Apache-2.0
package dev.sluice.audit.ledger;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The incidents described by one client log message. The patterns match the INFO messages of {@code
 * NetworkClient} and {@code Metadata} in kafka-clients 3.x and 4.x.
 *
 * @param clientId the client ID in the log prefix
 */
record ClientLogEvent(Optional<String> clientId, List<Incident> incidents) {

  private static final Pattern CLIENT_ID = Pattern.compile("clientId=([^,\\]]+)");
  private static final Pattern CANCELLED = Pattern.compile("Cancelled in-flight (\\w+) request");
  private static final Pattern DISCONNECTED = Pattern.compile("\\] Node -?\\d+ disconnected");
  private static final Pattern PREFIX = Pattern.compile("^(\\[[^]]*] )+");
  private static final Pattern NUMBERS = Pattern.compile("\\b\\d+\\b");

  record Incident(AuditMetric metric, String message) {}

  static ClientLogEvent parse(LogLine line) {
    Matcher clientId = CLIENT_ID.matcher(line.text());
    return new ClientLogEvent(
        clientId.find() ? Optional.of(clientId.group(1)) : Optional.empty(), classify(line));
  }

  private static List<Incident> classify(LogLine line) {
    var incidents = new ArrayList<Incident>();
    Matcher cancelled = CANCELLED.matcher(line.text());
    if (cancelled.find()) {
      incidents.add(new Incident(AuditMetric.CANCELLED, cancelled.group(1)));
    } else if (DISCONNECTED.matcher(line.text()).find()) {
      incidents.add(new Incident(AuditMetric.DISCONNECTS, "node disconnected"));
    } else if (line.text().contains("Rebootstrapping with")) {
      incidents.add(new Incident(AuditMetric.REBOOTSTRAPS, "re-bootstrap"));
    }
    switch (line.level()) {
      case INFO -> {}
      case WARN -> incidents.add(new Incident(AuditMetric.WARNINGS, normalize(line)));
      case ERROR -> incidents.add(new Incident(AuditMetric.ERRORS, normalize(line)));
    }
    return incidents;
  }

  /** Removes the prefix and masks numbers, so that repeated messages are equal. */
  private static String normalize(LogLine line) {
    String text = PREFIX.matcher(line.text()).replaceFirst("");
    return line.logger() + ": " + NUMBERS.matcher(text).replaceAll("#");
  }
}
