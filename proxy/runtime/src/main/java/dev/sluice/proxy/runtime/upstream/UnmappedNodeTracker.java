// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.upstream;

import dev.sluice.proxy.runtime.config.NodeAddressMapping;
import dev.sluice.proxy.runtime.config.NodePortAllocator;
import dev.sluice.proxy.runtime.config.TruncatedListFormat;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Tracks brokers that at least one gateway does not expose. Clients wait for the partitions of such
 * brokers without an error, so the proxy has to warn about them. Thread-safe.
 */
final class UnmappedNodeTracker {

  static final int MAX_REPORTED = 20;

  private final List<NodeAddressMapping> gateways;
  private final Set<Integer> reported = ConcurrentHashMap.newKeySet();

  UnmappedNodeTracker(List<NodeAddressMapping> gateways) {
    this.gateways = List.copyOf(gateways);
  }

  SortedSet<Integer> nodeIds() {
    return new TreeSet<>(reported);
  }

  /**
   * Returns a warning the first time an unmapped broker is seen, for up to {@value #MAX_REPORTED}
   * brokers.
   */
  Optional<String> maybeReport(int nodeId) {
    var affected = gateways.stream().filter(gateway -> !gateway.exposes(nodeId)).toList();
    if (affected.isEmpty()) {
      reported.remove(nodeId); // An automatic port has become available.
      return Optional.empty();
    }
    if (reported.size() >= MAX_REPORTED || !reported.add(nodeId)) {
      return Optional.empty();
    }
    var warning =
        new StringBuilder("Clients cannot reach partitions led by broker " + nodeId + ".");
    var fixed = affected.stream().filter(gateway -> !gateway.config().hasAutomaticPorts()).toList();
    if (!fixed.isEmpty()) {
      warning.append(" Add its ID to nodeIdRanges of " + TruncatedListFormat.format(fixed) + ".");
    }
    for (var gateway : affected) {
      if (gateway.config().hasAutomaticPorts()) {
        warning.append(
            " All %d broker ports of %s are assigned; increase nodePortCount. The port of a broker that has left the cluster is reused after %d minutes."
                .formatted(
                    gateway.config().nodePortCount(),
                    gateway,
                    NodePortAllocator.REUSE_DELAY.toMinutes()));
      }
    }
    return Optional.of(warning.toString());
  }
}
