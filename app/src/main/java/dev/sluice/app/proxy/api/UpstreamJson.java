// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.proxy.api;

import dev.sluice.app.http.Json;
import dev.sluice.proxy.runtime.cluster.VirtualClusterStatus;
import dev.sluice.proxy.runtime.upstream.BrokerHealth;
import dev.sluice.proxy.runtime.upstream.UpstreamHealth;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The health of a virtual cluster's brokers, as documented in {@code openapi.json}. */
public record UpstreamJson(
    String status,
    @Nullable String clusterId,
    List<Broker> brokers,
    @Nullable String discoveryError) {

  /** A broker, or a bootstrap server if it has no node ID. */
  public record Broker(
      @Nullable Integer nodeId,
      String address,
      @Nullable Boolean reachable,
      @Nullable Instant lastResponseAt,
      @Nullable String lastError,
      @Nullable Instant lastErrorAt) {

    static Broker of(BrokerHealth broker) {
      return new Broker(
          broker.nodeId().isPresent() ? broker.nodeId().getAsInt() : null,
          broker.address().toString(),
          broker.reachable().orElse(null),
          broker.lastResponse().orElse(null),
          broker.lastError().map(BrokerHealth.ProbeError::message).orElse(null),
          broker.lastError().map(BrokerHealth.ProbeError::at).orElse(null));
    }
  }

  static UpstreamJson of(VirtualClusterStatus status) {
    var discovery = status.discovery();
    return new UpstreamJson(
        summarize(status),
        discovery.clusterId().orElse(null),
        status.upstream().brokers().stream().map(Broker::of).toList(),
        discovery.error().orElse(null));
  }

  /** A broker answers the health probes without a login, so they alone cannot show health. */
  private static String summarize(VirtualClusterStatus status) {
    var discovery = status.discovery();
    if (discovery.overlap().isPresent()) {
      return "refused";
    }
    var health = status.upstream().status();
    boolean loginFails = discovery.error().isPresent() || !status.loginProblems().isEmpty();
    return Json.label(
        health == UpstreamHealth.Status.HEALTHY && loginFails
            ? UpstreamHealth.Status.DEGRADED
            : health);
  }
}
