// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.proxy.api;

import dev.sluice.app.proxy.reload.ConfigSource;
import dev.sluice.proxy.lifecycle.Readiness;
import dev.sluice.proxy.runtime.Proxy;
import java.time.Instant;
import java.util.List;

/** The status of the proxy and its virtual clusters, as documented in {@code openapi.json}. */
public record ProxyJson(
    String state,
    boolean ready,
    boolean shuttingDown,
    List<String> reasons,
    List<VirtualClusterJson> virtualClusters,
    Configuration configuration) {

  /** Number of recent transitions per cluster. */
  private static final int LISTED_TRANSITIONS = 10;

  /** The source of the active configuration. */
  public record Configuration(String source, Instant since, long reload, boolean complete) {}

  static ProxyJson of(Proxy proxy, Readiness readiness, ConfigSource source) {
    return new ProxyJson(
        proxy.state().label(),
        readiness.ready(),
        proxy.isStopping(),
        readiness.reasons(),
        proxy.virtualClusters().stream()
            .map(status -> VirtualClusterJson.withHistory(status, LISTED_TRANSITIONS))
            .toList(),
        new Configuration(
            source.source(), source.since(), source.reloadNumber(), source.fullyApplied()));
  }
}
