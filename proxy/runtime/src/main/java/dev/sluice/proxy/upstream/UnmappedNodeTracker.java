package dev.sluice.proxy.upstream;

import dev.sluice.proxy.config.NodeAddressMapping;
import dev.sluice.proxy.config.TruncatedListFormat;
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
    var affectedGateways =
        gateways.stream().filter(gateway -> gateway.advertisedAddress(nodeId) == null).toList();
    if (affectedGateways.isEmpty() || reported.size() >= MAX_REPORTED || !reported.add(nodeId)) {
      return Optional.empty();
    }
    return Optional.of(
        "Clients cannot reach partitions led by broker "
            + nodeId
            + ". Add its ID to nodeIdRanges of "
            + TruncatedListFormat.format(affectedGateways)
            + ".");
  }
}
