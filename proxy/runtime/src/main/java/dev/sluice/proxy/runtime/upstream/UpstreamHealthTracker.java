// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.upstream;

import dev.sluice.proxy.protocol.Endpoint;
import dev.sluice.proxy.runtime.upstream.BrokerHealth.ProbeError;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeMap;

/**
 * Decides which addresses to probe and records the results. Uses no I/O or clock.
 *
 * <p>Kafka's metadata omits a failed broker just as it omits a removed one. A broker is therefore
 * forgotten only after {@link #RETENTION} in which it was neither listed nor reachable, or when
 * another broker advertises its address.
 *
 * <p>Not thread-safe.
 */
final class UpstreamHealthTracker {

  static final Duration RETENTION = Duration.ofMinutes(10);
  static final int MAX_BROKERS = 1000;

  private record Results(
      Optional<Boolean> reachable, Optional<Instant> lastResponse, Optional<ProbeError> lastError) {
    static final Results NONE = new Results(Optional.empty(), Optional.empty(), Optional.empty());
  }

  private final Map<Integer, Endpoint> brokers = new TreeMap<>();
  private final Map<Integer, Instant> missingSince = new HashMap<>();
  private final Map<Endpoint, Results> results = new HashMap<>();
  private List<Endpoint> bootstrapServers = List.of();

  /** Sets the bootstrap servers. The brokers are kept only if the Kafka cluster is the same. */
  void setBootstrapServers(List<Endpoint> servers, boolean sameCluster) {
    bootstrapServers = servers.stream().distinct().toList();
    if (!sameCluster) {
      brokers.clear();
      missingSince.clear();
    }
    results.keySet().retainAll(addresses());
  }

  /**
   * Applies the latest broker list.
   *
   * @param listed all live brokers by node ID, or empty if no metadata has been seen
   * @return the IDs of the brokers that were forgotten
   */
  List<Integer> updateBrokers(Map<Integer, Endpoint> listed, Instant now) {
    var forgotten = new ArrayList<Integer>();
    for (var broker : brokers.entrySet()) {
      int nodeId = broker.getKey();
      var address = broker.getValue();
      if (listed.containsKey(nodeId)) {
        missingSince.remove(nodeId);
      } else if (listed.containsValue(address)) {
        forgotten.add(nodeId); // Another broker has taken over the address.
      } else if (!listed.isEmpty() || missingSince.containsKey(nodeId)) {
        // An unlisted broker is forgotten once it has also been silent for the retention time.
        var since = responds(address) ? now : missingSince.getOrDefault(nodeId, now);
        missingSince.put(nodeId, since);
        if (!now.isBefore(since.plus(RETENTION))) {
          forgotten.add(nodeId);
        }
      }
    }
    forgotten.forEach(brokers::remove);
    forgotten.forEach(missingSince::remove);
    listed.forEach(
        (nodeId, address) -> {
          if (brokers.size() < MAX_BROKERS || brokers.containsKey(nodeId)) {
            brokers.put(nodeId, address);
          }
        });
    results.keySet().retainAll(addresses());
    return forgotten;
  }

  /** Returns whether {@link #updateBrokers} can forget a broker although the list is unchanged. */
  boolean hasMissingBrokers() {
    return !missingSince.isEmpty();
  }

  private boolean responds(Endpoint address) {
    return results.getOrDefault(address, Results.NONE).reachable().orElse(false);
  }

  /** Returns the addresses to probe. */
  Set<Endpoint> addresses() {
    var addresses = new LinkedHashSet<>(bootstrapServers);
    addresses.addAll(brokers.values());
    return addresses;
  }

  /**
   * Records a probe of one of the {@link #addresses}.
   *
   * @param error empty if the probe got a response
   * @return whether the address has become unreachable or has recovered
   */
  boolean onProbeComplete(Endpoint address, Optional<String> error, Instant now) {
    var previous = results.getOrDefault(address, Results.NONE);
    results.put(
        address,
        new Results(
            Optional.of(error.isEmpty()),
            error.isEmpty() ? Optional.of(now) : previous.lastResponse(),
            error.map(message -> new ProbeError(now, message)).or(previous::lastError)));
    return previous.reachable().orElse(true) != error.isEmpty();
  }

  UpstreamHealth health() {
    var health = new ArrayList<BrokerHealth>();
    brokers.forEach((nodeId, address) -> health.add(health(OptionalInt.of(nodeId), address)));
    bootstrapServers.stream()
        .filter(address -> !brokers.containsValue(address))
        .forEach(address -> health.add(health(OptionalInt.empty(), address)));
    return new UpstreamHealth(health);
  }

  private BrokerHealth health(OptionalInt nodeId, Endpoint address) {
    var result = results.getOrDefault(address, Results.NONE);
    return new BrokerHealth(
        nodeId, address, result.reachable(), result.lastResponse(), result.lastError());
  }
}
