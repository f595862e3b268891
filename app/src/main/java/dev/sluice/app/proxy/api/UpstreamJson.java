package dev.sluice.app.proxy.api;

import dev.sluice.app.http.Json;
import dev.sluice.proxy.upstream.BrokerHealth;
import dev.sluice.proxy.upstream.DiscoveryStatus;
import dev.sluice.proxy.upstream.UpstreamHealth;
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

  static UpstreamJson of(UpstreamHealth health, DiscoveryStatus discovery) {
    return new UpstreamJson(
        discovery.overlap().or(discovery::departure).isPresent()
            ? "refused"
            : Json.label(health.status()),
        discovery.clusterId().orElse(null),
        health.brokers().stream().map(Broker::of).toList(),
        discovery.error().orElse(null));
  }
}
