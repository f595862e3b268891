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
 * @param client the client ID in the log prefix
 */
record ClientLogEvent(Optional<String> client, List<Noticed> noticed) {

  private static final Pattern CLIENT = Pattern.compile("clientId=([^,\\]]+)");
  private static final Pattern CANCELLED = Pattern.compile("Cancelled in-flight (\\w+) request");
  private static final Pattern DISCONNECTED = Pattern.compile("\\] Node -?\\d+ disconnected");
  private static final Pattern PREFIX = Pattern.compile("^(\\[[^]]*] )+");
  private static final Pattern NUMBERS = Pattern.compile("\\b\\d+\\b");

  record Noticed(AuditMetric measure, String kind) {}

  static ClientLogEvent of(LogLine line) {
    Matcher client = CLIENT.matcher(line.text());
    return new ClientLogEvent(
        client.find() ? Optional.of(client.group(1)) : Optional.empty(), noticed(line));
  }

  private static List<Noticed> noticed(LogLine line) {
    var all = new ArrayList<Noticed>();
    Matcher cancelled = CANCELLED.matcher(line.text());
    if (cancelled.find()) {
      all.add(new Noticed(AuditMetric.CANCELLED, cancelled.group(1)));
    } else if (DISCONNECTED.matcher(line.text()).find()) {
      all.add(new Noticed(AuditMetric.DISCONNECTS, "node disconnected"));
    } else if (line.text().contains("Rebootstrapping with")) {
      all.add(new Noticed(AuditMetric.REBOOTSTRAPS, "re-bootstrap"));
    }
    switch (line.level()) {
      case INFO -> {}
      case WARN -> all.add(new Noticed(AuditMetric.WARNINGS, kind(line)));
      case ERROR -> all.add(new Noticed(AuditMetric.ERRORS, kind(line)));
    }
    return all;
  }

  /** Removes the prefix and masks numbers, so that repeated messages are equal. */
  private static String kind(LogLine line) {
    String text = PREFIX.matcher(line.text()).replaceFirst("");
    return line.logger() + ": " + NUMBERS.matcher(text).replaceAll("#");
  }
}
