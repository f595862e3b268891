package dev.sluice.proxy;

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
final class NodesLeftOut {

  static final int MOST_TOLD = 20;

  private final List<NodeAddressMapping> gateways;
  private final Set<Integer> told = ConcurrentHashMap.newKeySet();

  NodesLeftOut(List<NodeAddressMapping> gateways) {
    this.gateways = List.copyOf(gateways);
  }

  SortedSet<Integer> seen() {
    return new TreeSet<>(told);
  }

  /**
   * Returns a warning the first time an unmapped broker is seen, for up to {@value #MOST_TOLD}
   * brokers.
   */
  Optional<String> complaint(int node) {
    var without = gateways.stream().filter(gateway -> gateway.advertised(node) == null).toList();
    if (without.isEmpty() || told.size() >= MOST_TOLD || !told.add(node)) {
      return Optional.empty();
    }
    return Optional.of(
        "Clients wait in vain for what broker "
            + node
            + " leads: expected its id within nodeIdRanges, found it in none of "
            + ListFormat.of(without)
            + "; take it in");
  }
}
