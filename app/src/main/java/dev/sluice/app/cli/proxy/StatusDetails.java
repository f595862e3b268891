// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.cli.proxy;

import dev.sluice.app.console.Plurals;
import dev.sluice.app.console.TableFormatter;
import dev.sluice.app.logging.LogEscaper;
import dev.sluice.app.proxy.api.DisconnectJson;
import dev.sluice.app.proxy.api.GatewayJson;
import dev.sluice.app.proxy.api.UpstreamJson;
import dev.sluice.app.proxy.api.VirtualClusterJson;
import dev.sluice.proxy.runtime.metrics.RecentDisconnects;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.StringJoiner;

/** Formats the disconnects, gateways, logins and brokers that {@code sluice status} shows. */
final class StatusDetails {
  private static final List<String> BROKER_HEADERS =
      List.of("BROKER", "ADDRESS", "REACHABLE", "LAST RESPONSE", "LAST ERROR");

  private StatusDetails() {}

  /**
   * Returns the recent refusals and abnormal disconnects.
   *
   * @param withCounts false to omit everything that changes with each disconnect
   */
  static List<String> disconnects(VirtualClusterJson cluster, boolean withCounts) {
    var lines = new ArrayList<String>();
    for (var recent : cluster.recentDisconnects()) {
      var subject = "%s: %s (%s)".formatted(cluster.name(), recent.summary(), recent.cause());
      if (!withCounts) {
        lines.add(subject + ". " + recent.remedy());
        continue;
      }
      lines.add(
          "%s: %s in the last %d minutes, most recently at %s."
              .formatted(
                  subject,
                  Plurals.count(recent.count(), "connection"),
                  RecentDisconnects.WINDOW.toMinutes(),
                  recent.lastAt().truncatedTo(ChronoUnit.SECONDS)));
      recent.addresses().forEach(address -> lines.add("  " + formatAddress(address)));
      if (recent.addressesIncomplete()) {
        lines.add(
            "  Too many addresses were affected to count them all, so this list is incomplete.");
      }
      lines.add("  " + recent.remedy());
    }
    return lines;
  }

  private static String formatAddress(DisconnectJson.Address address) {
    var line = new StringBuilder(address.count() + " from " + address.address());
    if (!address.clientId().isEmpty()) {
      line.append(", the latest with client ID ")
          .append(TableFormatter.untrusted(address.clientId()));
    }
    if (!address.detail().isEmpty()) {
      line.append(": ").append(LogEscaper.escape(address.detail()));
    }
    if (!address.earlierDetail().isEmpty()) {
      line.append(" (earlier: ").append(LogEscaper.escape(address.earlierDetail())).append(")");
    }
    return line.toString();
  }

  /** Returns the broker addresses that each gateway advertises, and its TLS settings. */
  static List<String> gateways(VirtualClusterJson cluster) {
    var lines = new ArrayList<String>();
    for (var gateway : cluster.gateways()) {
      if (!gateway.brokers().isEmpty()) {
        var brokers = new StringJoiner(", ");
        gateway
            .brokers()
            .forEach(it -> brokers.add("broker " + it.nodeId() + " at " + it.address()));
        lines.add("Gateway " + gateway.name() + " advertises " + brokers + ".");
      }
    }
    for (var gateway : cluster.gateways()) {
      if (gateway.tls() != null) {
        lines.add(cluster.name() + ", gateway " + gateway.name() + ": " + formatTls(gateway.tls()));
      }
    }
    return lines;
  }

  /** Returns an empty line and a table of the logins, or nothing if logins pass through. */
  static List<String> logins(VirtualClusterJson cluster) {
    if (cluster.logins().isEmpty()) {
      return List.of();
    }
    var rows = new ArrayList<>(List.of(List.of("BROKER LOGIN", "MECHANISM", "FILE", "CLIENTS")));
    for (var login : cluster.logins()) {
      rows.add(
          List.of(
              TableFormatter.untrusted(login.principal()),
              login.mechanism(),
              login.propertiesFile(),
              LogEscaper.escape(String.join(", ", login.clients()))));
    }
    var lines = new ArrayList<>(List.of(""));
    lines.addAll(TableFormatter.format(rows));
    return lines;
  }

  private static String formatTls(GatewayJson.Tls tls) {
    var clientAuth =
        switch (tls.clientAuth()) {
          case REQUIRED -> "client certificate required";
          case REQUESTED -> "client certificate optional";
          case NONE -> "client certificate not requested";
        };
    var certificate = tls.certificate();
    if (certificate == null) {
      return "TLS not initialized; " + clientAuth;
    }
    var protocols = String.join(", ", tls.protocols());
    var names =
        certificate.names().isEmpty() ? "no hostnames" : String.join(", ", certificate.names());
    return "%s; %s; server certificate %s for %s, valid until %s"
        .formatted(protocols, clientAuth, certificate.subject(), names, certificate.notAfter());
  }

  /** Returns an empty line and a table of all brokers, or nothing if there are none. */
  static List<String> brokers(VirtualClusterJson cluster) {
    var upstream = cluster.upstream();
    if (upstream == null || upstream.brokers().isEmpty()) {
      return List.of();
    }
    var lines = new ArrayList<>(List.of(""));
    if (upstream.clusterId() != null) {
      lines.add("Kafka cluster ID: " + upstream.clusterId());
    }
    var rows = new ArrayList<>(List.of(BROKER_HEADERS));
    upstream.brokers().forEach(broker -> rows.add(row(broker)));
    lines.addAll(TableFormatter.format(rows));
    return lines;
  }

  private static List<String> row(UpstreamJson.Broker broker) {
    var reachable = broker.reachable();
    return List.of(
        Objects.toString(broker.nodeId(), "bootstrap"),
        broker.describeAddress(),
        reachable == null ? "unknown" : reachable ? "yes" : "no",
        Objects.toString(broker.lastResponseAt(), "-"),
        broker.lastError() == null ? "-" : broker.lastErrorAt() + " " + broker.lastError());
  }
}
