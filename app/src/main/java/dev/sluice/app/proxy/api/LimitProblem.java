// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.proxy.api;

import dev.sluice.proxy.runtime.config.LimitsConfig;
import dev.sluice.proxy.runtime.config.TruncatedListFormat;
import dev.sluice.proxy.runtime.connection.setup.ConnectionLimiter.ReachedLimits;
import dev.sluice.proxy.runtime.metrics.DisconnectCause;
import dev.sluice.proxy.runtime.metrics.RecentDisconnects;
import java.net.InetAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/** Decides whether a virtual cluster is at a connection limit, which needs an operator's action. */
final class LimitProblem {
  /**
   * How long a refusal counts as a problem. Without this period, a full virtual cluster would look
   * healthy whenever a client had just left.
   */
  static final Duration REFUSAL_PERIOD = Duration.ofSeconds(10);

  private LimitProblem() {}

  /** Returns a sentence that names the limit, or empty if none keeps clients out. */
  static Optional<String> find(
      ReachedLimits reached,
      LimitsConfig limits,
      List<RecentDisconnects.Summary> disconnects,
      Instant now) {
    if (reached.maxConnections()) {
      return Optional.of(
          "Refusing new connections: limits.maxConnections of %d is reached."
              .formatted(limits.maxConnections()));
    }
    if (!reached.addresses().isEmpty()) {
      var addresses =
          reached.addresses().stream().map(InetAddress::getHostAddress).sorted().toList();
      return Optional.of(
          "Refusing new connections from %s: limits.maxConnectionsPerAddress of %d is reached."
              .formatted(TruncatedListFormat.format(addresses), limits.maxConnectionsPerAddress()));
    }
    for (var recent : disconnects) {
      if (recent.cause() == DisconnectCause.TOO_MANY_CONNECTIONS
          && recent.lastAt().isAfter(now.minus(REFUSAL_PERIOD))) {
        return Optional.of(
            "Has refused a connection for lack of room within the last %d seconds."
                .formatted(REFUSAL_PERIOD.toSeconds()));
      }
    }
    return Optional.empty();
  }

  static String remedy(String virtualCluster) {
    return "To find a client that leaks, run 'sluice connections %s --count-by address' (or clientId). Close its connections with --address IP (or --client-id ID) --close-matching, and fix or restart that client; until then, limits.maxConnectionsPerAddress can hold it back. If no client leaks, raise the limit."
        .formatted(virtualCluster);
  }
}
