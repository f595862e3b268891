// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.lifecycle.listener;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;

/**
 * Decides whether a listener that the configuration no longer uses stays open (lingers) for clients
 * with stale metadata, and until when.
 *
 * <p>A listener may linger if its gateway still binds the same IP address or a wildcard, and no
 * active listener conflicts with it.
 */
final class ListenerLingerPolicy {

  private final Map<String, Set<String>> addressesByGateway = new HashMap<>();
  private final Set<String> wildcardGateways = new HashSet<>();
  private final Map<Integer, List<BindAddress>> byPort = new HashMap<>();

  ListenerLingerPolicy(SortedMap<ListenerKey, String> activeGateways) {
    activeGateways.forEach((key, gateway) -> addActiveListener(gateway, key.bindAddress()));
  }

  private void addActiveListener(String gateway, BindAddress bindAddress) {
    addressesByGateway.computeIfAbsent(gateway, _ -> new HashSet<>()).add(bindAddress.address());
    byPort.computeIfAbsent(bindAddress.port(), _ -> new ArrayList<>()).add(bindAddress);
    if (bindAddress.isWildcard()) {
      wildcardGateways.add(gateway);
    }
  }

  /** Returns when an unreferenced listener expires, or empty if it must not linger. */
  Optional<Instant> lingerExpiry(ListenerKey key, ListenerState state, Instant now) {
    if (addressesByGateway.isEmpty()) {
      return state.expiry();
    }
    var gateway = state.gateway();
    if (gateway.isEmpty() || !canLinger(gateway.get(), key.bindAddress())) {
      return Optional.empty();
    }
    return Optional.of(state.expiry().orElseGet(() -> now.plus(ListenerSet.LINGER_TIMEOUT)));
  }

  private boolean canLinger(String gateway, BindAddress released) {
    var gatewayAddresses = addressesByGateway.getOrDefault(gateway, Collections.emptySet());
    boolean stillBindsAddress =
        wildcardGateways.contains(gateway) || gatewayAddresses.contains(released.address());
    var activeOnPort = byPort.getOrDefault(released.port(), Collections.emptyList());
    return stillBindsAddress && activeOnPort.stream().noneMatch(released::conflictsWith);
  }
}
