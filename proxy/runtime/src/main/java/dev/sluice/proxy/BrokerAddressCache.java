package dev.sluice.proxy;

import dev.sluice.protocol.Endpoint;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.SortedSet;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Caches the addresses of upstream brokers, as learned from responses. Holds at most one address
 * for each node that a gateway exposes.
 *
 * <p>Thread-safe.
 */
final class BrokerAddressCache {

  private static final Logger LOG = LoggerFactory.getLogger(BrokerAddressCache.class);

  private static final long STALE_AFTER_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final String virtualCluster;
  private final List<Endpoint> bootstrapServers;
  private final List<NodeAddressMapping> gateways;
  private final NodesLeftOut leftOut;

  /** Immutable; replaced when an address changes. */
  private volatile Map<Integer, Endpoint> known = Map.of();

  /** Time of the first failed connection since an address was last reported, if there was one. */
  private volatile OptionalLong firstFailureNanos = OptionalLong.empty();

  /**
   * Creates an empty cache.
   *
   * @param bootstrapServers at least one address, in order of preference
   */
  BrokerAddressCache(
      String virtualCluster, List<Endpoint> bootstrapServers, List<NodeAddressMapping> gateways) {
    this.virtualCluster = virtualCluster;
    this.bootstrapServers = List.copyOf(bootstrapServers);
    this.gateways = List.copyOf(gateways);
    this.leftOut = new NodesLeftOut(gateways);
  }

  void seen(int node, String host, int port) {
    leftOut
        .complaint(node)
        .ifPresent(
            told -> LOG.atWarn().addKeyValue("virtualCluster", virtualCluster).log("{}", told));
    if (gateways.stream().allMatch(gateway -> gateway.advertised(node) == null)) {
      return;
    }
    firstFailureNanos = OptionalLong.empty();
    var before = known.get(node);
    if (before == null || before.port() != port || !before.host().equals(host)) {
      put(node, new Endpoint(host, port));
    }
  }

  void update(Map<Integer, Endpoint> addresses) {
    addresses.forEach((node, address) -> seen(node, address.host(), address.port()));
  }

  private synchronized void put(int node, Endpoint address) {
    var updated = new HashMap<>(known);
    updated.put(node, address);
    known = Map.copyOf(updated);
  }

  /**
   * Copies the previous generation's addresses if discovery found none. Without a cluster ID to
   * compare, the two generations count as one Kafka cluster if the previous one used the new
   * preferred bootstrap server.
   */
  synchronized void maybeInherit(BrokerAddressCache previous) {
    var preferred = bootstrapServers.getFirst();
    if (known.isEmpty()
        && (previous.bootstrapServers.contains(preferred)
            || previous.known.containsValue(preferred))) {
      update(previous.known);
    }
  }

  /** Returns the IDs of brokers that at least one gateway does not expose. */
  SortedSet<Integer> leftOut() {
    return leftOut.seen();
  }

  /** Returns at least one address, in order of preference. */
  List<Endpoint> bootstrapServers() {
    return bootstrapServers;
  }

  /** Returns an immutable snapshot of the known addresses by node ID. */
  Map<Integer, Endpoint> addresses() {
    return known;
  }

  void onConnectFailed(long nowNanos) {
    if (firstFailureNanos.isEmpty()) {
      firstFailureNanos = OptionalLong.of(nowNanos);
    }
  }

  /**
   * Returns whether a connection failed and no metadata has been seen for a while since. Clients
   * refresh their metadata after a failure, so this suggests that they cannot reach any broker at
   * its known address.
   */
  boolean mayBeStale(long nowNanos) {
    var since = firstFailureNanos;
    return since.isPresent() && nowNanos - since.getAsLong() >= STALE_AFTER_NANOS;
  }
}
