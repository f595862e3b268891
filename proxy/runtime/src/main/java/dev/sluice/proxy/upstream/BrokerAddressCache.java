package dev.sluice.proxy.upstream;

import dev.sluice.protocol.Endpoint;
import dev.sluice.proxy.config.NodeAddressMapping;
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
public final class BrokerAddressCache {

  private static final Logger LOG = LoggerFactory.getLogger(BrokerAddressCache.class);

  private static final long STALE_AFTER_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final String virtualCluster;
  private final List<Endpoint> bootstrapServers;
  private final List<NodeAddressMapping> gateways;
  private final UnmappedNodeTracker unmappedNodes;

  /** Immutable; replaced when an address changes. */
  private volatile Map<Integer, Endpoint> addresses = Map.of();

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
    this.unmappedNodes = new UnmappedNodeTracker(gateways);
  }

  void onBrokerAddress(int nodeId, String host, int port) {
    unmappedNodes
        .maybeReport(nodeId)
        .ifPresent(
            warning ->
                LOG.atWarn().addKeyValue("virtualCluster", virtualCluster).log("{}", warning));
    if (gateways.stream().allMatch(gateway -> gateway.advertisedAddress(nodeId) == null)) {
      return;
    }
    firstFailureNanos = OptionalLong.empty();
    var previous = addresses.get(nodeId);
    if (previous == null || previous.port() != port || !previous.host().equals(host)) {
      put(nodeId, new Endpoint(host, port));
    }
  }

  public void update(Map<Integer, Endpoint> discovered) {
    discovered.forEach(
        (nodeId, address) -> onBrokerAddress(nodeId, address.host(), address.port()));
  }

  private synchronized void put(int nodeId, Endpoint address) {
    var updated = new HashMap<>(addresses);
    updated.put(nodeId, address);
    addresses = Map.copyOf(updated);
  }

  /**
   * Copies the previous generation's addresses if discovery found none. Without a cluster ID to
   * compare, the two generations count as one Kafka cluster if the previous one used the new
   * preferred bootstrap server.
   */
  public synchronized void maybeInherit(BrokerAddressCache previous) {
    var preferred = bootstrapServers.getFirst();
    if (addresses.isEmpty()
        && (previous.bootstrapServers.contains(preferred)
            || previous.addresses.containsValue(preferred))) {
      update(previous.addresses);
    }
  }

  /** Returns the IDs of brokers that at least one gateway does not expose. */
  SortedSet<Integer> unmappedNodeIds() {
    return unmappedNodes.nodeIds();
  }

  /** Returns at least one address, in order of preference. */
  List<Endpoint> bootstrapServers() {
    return bootstrapServers;
  }

  /** Returns an immutable snapshot of the known addresses by node ID. */
  public Map<Integer, Endpoint> addresses() {
    return addresses;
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
