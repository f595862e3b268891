// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.proxy.api;

import com.fasterxml.jackson.annotation.JsonInclude;
import dev.sluice.app.http.Json;
import dev.sluice.proxy.runtime.cluster.VirtualClusterStatus;
import dev.sluice.proxy.runtime.config.AddressMappings;
import dev.sluice.proxy.runtime.upstream.BrokerHealth;
import dev.sluice.proxy.runtime.upstream.UpstreamHealth;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The health of a virtual cluster's brokers, as documented in {@code openapi.json}. */
public record UpstreamJson(
    String status,
    @Nullable String clusterId,
    List<Broker> brokers,
    @Nullable String discoveryError,
    @JsonInclude(JsonInclude.Include.NON_EMPTY) List<String> unusedMappings) {

  /**
   * A broker, or a bootstrap server if it has no node ID.
   *
   * @param connectTo the address that {@code addressMappings} puts in its place, if any
   */
  public record Broker(
      @Nullable Integer nodeId,
      String address,
      @Nullable String connectTo,
      @Nullable Boolean reachable,
      @Nullable Instant lastResponseAt,
      @Nullable String lastError,
      @Nullable Instant lastErrorAt,
      @Nullable String remedy) {

    static Broker of(BrokerHealth broker, AddressMappings mappings) {
      var connectTo = mappings.find(broker.address());
      return new Broker(
          broker.nodeId().isPresent() ? broker.nodeId().getAsInt() : null,
          broker.address().toString(),
          connectTo.map(Object::toString).orElse(null),
          broker.reachable().orElse(null),
          broker.lastResponse().orElse(null),
          broker.lastError().map(BrokerHealth.ProbeError::message).orElse(null),
          broker.lastError().map(BrokerHealth.ProbeError::at).orElse(null),
          remedy(broker, connectTo.isPresent()));
    }

    private static @Nullable String remedy(BrokerHealth broker, boolean mapped) {
      if (!broker.isUnreachable()) {
        return null;
      }
      if (mapped) {
        return "Check the broker, and its pair in the target cluster's addressMappings.";
      }
      // An advertised address that has worked before needs no mapping.
      if (broker.nodeId().isPresent() && broker.lastResponse().isEmpty()) {
        return "If the proxy must reach this broker at another address, such as a tunnel's, add a pair to the target cluster's addressMappings.";
      }
      return null;
    }

    /** Returns both addresses, such as {@code kafka-1:9092 via localhost:19092}. */
    public String describeAddress() {
      return connectTo == null ? address : address + " via " + connectTo;
    }
  }

  static UpstreamJson of(VirtualClusterStatus status) {
    var discovery = status.discovery();
    return new UpstreamJson(
        summarize(status),
        discovery.clusterId().orElse(null),
        status.upstream().brokers().stream()
            .map(broker -> Broker.of(broker, status.config().addressMappings()))
            .toList(),
        discovery.error().orElse(null),
        findUnusedMappings(status));
  }

  /** Returns the mapped addresses that no known broker advertises, once brokers are known. */
  private static List<String> findUnusedMappings(VirtualClusterStatus status) {
    var brokers = status.upstream().brokers();
    if (brokers.stream().allMatch(broker -> broker.nodeId().isEmpty())) {
      return List.of();
    }
    var unused = new HashSet<>(status.config().addressMappings().pairs().keySet());
    brokers.forEach(broker -> unused.remove(AddressMappings.normalize(broker.address())));
    return unused.stream().map(Object::toString).sorted().toList();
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
