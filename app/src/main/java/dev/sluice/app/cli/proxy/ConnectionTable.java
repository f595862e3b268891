// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.cli.proxy;

import static dev.sluice.app.console.TableFormatter.untrusted;

import dev.sluice.app.console.Plurals;
import dev.sluice.app.console.TableFormatter;
import dev.sluice.app.logging.LogEscaper;
import dev.sluice.app.proxy.api.ConnectionJson;
import java.math.BigDecimal;
import java.math.MathContext;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.stream.Collectors;

/** Formats a page of connections, or their counts, for a terminal. */
final class ConnectionTable {

  private static final List<String> HEADER =
      List.of(
          "ID",
          "ADDRESS",
          "PRINCIPAL",
          "BROKER LOGIN",
          "CLIENT ID",
          "SOFTWARE",
          "BROKER",
          "AGE",
          "IN FLIGHT",
          "BYTES IN",
          "BYTES OUT",
          "NOTES");

  private static final List<String> BYTE_UNITS = List.of("B", "kB", "MB", "GB", "TB", "PB", "EB");

  private ConnectionTable() {}

  static List<String> format(ConnectionJson.Page page) {
    var lines = new ArrayList<String>();
    if (!page.connections().isEmpty()) {
      var rows = new ArrayList<>(List.of(HEADER));
      page.connections().forEach(connection -> rows.add(row(connection)));
      if (page.connections().stream().allMatch(connection -> connection.brokerLogin() == null)) {
        rows.replaceAll(ConnectionTable::withoutBrokerLogin);
      }
      lines.addAll(TableFormatter.format(rows));
    }
    lines.add(summary(page));
    if (page.usingRemovedApiVersions() > 0) {
      lines.add(
          "%s used API versions that Kafka 4.0 removed (KIP-896). List them with --removed-api-versions."
              .formatted(Plurals.count(page.usingRemovedApiVersions(), "connection")));
    }
    return lines;
  }

  static List<String> format(ConnectionJson.Counts counts) {
    var lines = new ArrayList<String>();
    if (!counts.counts().isEmpty()) {
      var title =
          counts.by().equals("clientId") ? "CLIENT ID" : counts.by().toUpperCase(Locale.ROOT);
      var rows = new ArrayList<>(List.of(List.of("CONNECTIONS", title)));
      for (var count : counts.counts()) {
        // Not shortened, because the operator passes the value to the next command.
        var value = count.value().isEmpty() ? "-" : LogEscaper.escape(count.value());
        rows.add(List.of(Integer.toString(count.connections()), value));
      }
      lines.addAll(TableFormatter.format(rows));
    }
    var summary = formatMatched(counts.matched(), counts.total());
    if (counts.counts().size() < counts.values()) {
      summary +=
          " Showing the largest %d of %d counts."
              .formatted(counts.counts().size(), counts.values());
    }
    lines.add(summary);
    return lines;
  }

  private static String formatMatched(int matched, int total) {
    var connections = Plurals.count(total, "connection");
    return matched == total ? connections + "." : matched + " of " + connections + " matched.";
  }

  private static List<String> withoutBrokerLogin(List<String> row) {
    var cells = new ArrayList<>(row);
    cells.remove(HEADER.indexOf("BROKER LOGIN"));
    return cells;
  }

  private static String summary(ConnectionJson.Page page) {
    var summary = formatMatched(page.matched(), page.total());
    int shown = page.connections().size();
    if (shown == page.matched()) {
      return summary;
    }
    if (shown == 0) {
      return summary + " None is left after --offset " + page.offset() + ".";
    }
    int end = page.offset() + shown;
    return "%s Showing %d to %d%s."
        .formatted(
            summary,
            page.offset() + 1,
            end,
            end < page.matched() ? "; use --offset " + end + " for more" : "");
  }

  private static List<String> row(ConnectionJson connection) {
    var software =
        Objects.requireNonNullElse(connection.softwareName(), "")
            + " "
            + Objects.requireNonNullElse(connection.softwareVersion(), "");
    return List.of(
        Long.toString(connection.id()),
        connection.address(),
        untrusted(connection.principal()),
        untrusted(connection.brokerLogin()),
        untrusted(connection.clientId()),
        untrusted(software.strip()),
        Objects.toString(connection.nodeId(), "bootstrap"),
        StatusTable.formatAge(Duration.ofMillis(connection.ageMs())),
        Integer.toString(connection.requestsInFlight()),
        formatBytes(connection.requestBytes()),
        formatBytes(connection.responseBytes()),
        notes(connection));
  }

  private static String notes(ConnectionJson connection) {
    var notes = new ArrayList<String>();
    if (connection.closing()) {
      notes.add("closing");
    }
    var error = connection.lastError();
    if (error != null) {
      notes.add(
          "last error: %s in %s at %s"
              .formatted(error.error(), error.api(), error.at().truncatedTo(ChronoUnit.SECONDS)));
    }
    var removed = connection.removedApiVersions();
    if (removed != null && !removed.isEmpty()) {
      notes.add(
          removed.stream()
              .map(Object::toString)
              .collect(Collectors.joining(", ", "removed in Kafka 4.0: ", "")));
    }
    return String.join("; ", notes);
  }

  /** Uses decimal units and three significant digits, as the dashboard does. */
  private static String formatBytes(long bytes) {
    var rounded = new BigDecimal(bytes, new MathContext(3));
    int exponent = (rounded.precision() - rounded.scale() - 1) / 3;
    return rounded.movePointLeft(3 * exponent).stripTrailingZeros().toPlainString()
        + " "
        + BYTE_UNITS.get(exponent);
  }
}
