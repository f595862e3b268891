// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.upstream;

import dev.sluice.proxy.protocol.Endpoint;
import dev.sluice.proxy.protocol.rewrite.BrokerAddressListener;
import dev.sluice.proxy.runtime.config.NodeAddressMapping;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Caches the addresses of upstream brokers, as learned from responses. Holds at most one address
 * for each node that a gateway exposes, and has the gateways assign automatic ports to new nodes.
 *
 * <p>Thread-safe.
 */
public final class BrokerAddressCache implements BrokerAddressListener {

  private static final Logger LOG = LoggerFactory.getLogger(BrokerAddressCache.class);

  private static final long STALE_AFTER_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final String virtualCluster;
  private final List<Endpoint> bootstrapServers;
  private final List<NodeAddressMapping> gateways;
  private final UnmappedNodeTracker unmappedNodes;

  /** Immutable; replaced when an address changes. */
  private volatile Map<Integer, Endpoint> addresses = Map.of();

  private volatile Map<Integer, Endpoint> liveBrokers = Map.of();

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

  @Override
  public void onBrokerList(Map<Integer, Endpoint> listed) {
    assignAllPorts(listed.keySet());
    setLiveBrokers(listed);
  }

  /** Returns the latest broker list from any connection; empty if there is none. */
  public Map<Integer, Endpoint> liveBrokers() {
    return liveBrokers;
  }

  void setLiveBrokers(Map<Integer, Endpoint> listed) {
    liveBrokers = listed;
  }

  /** Assigns ports to all live brokers together, so that their order does not matter. */
  private void assignAllPorts(Collection<Integer> nodeIds) {
    // An empty list comes from a broker that has not loaded its metadata yet.
    if (!nodeIds.isEmpty()) {
      gateways.forEach(gateway -> assignPorts(gateway, nodeIds, true));
    }
  }

  private void assignPorts(
      NodeAddressMapping gateway, Collection<Integer> nodeIds, boolean complete) {
    for (var assignment : gateway.assignPorts(nodeIds, complete, System.nanoTime())) {
      (assignment.stable() ? LOG.atInfo() : LOG.atWarn())
          .addKeyValue("virtualCluster", virtualCluster)
          .addKeyValue("gateway", gateway.name())
          .log(
              "Assigned port {} to broker {}{}",
              assignment.port(),
              assignment.nodeId(),
              assignment.stable()
                  ? ""
                  : ". The port may lead to another broker after the proxy restarts; set nodeIdRanges or increase nodePortCount.");
    }
  }

  @Override
  public void onBrokerAddress(int nodeId, String host, int port, @Nullable String rack) {
    for (var gateway : gateways) {
      if (!gateway.exposes(nodeId)) {
        assignPorts(gateway, List.of(nodeId), false);
      }
    }
    unmappedNodes
        .maybeReport(nodeId)
        .ifPresent(
            warning ->
                LOG.atWarn().addKeyValue("virtualCluster", virtualCluster).log("{}", warning));
    if (!isExposed(nodeId)) {
      return;
    }
    firstFailureNanos = OptionalLong.empty();
    var previous = addresses.get(nodeId);
    if (previous == null || previous.port() != port || !previous.host().equals(host)) {
      put(nodeId, new Endpoint(host, port));
    }
  }

  private boolean isExposed(int nodeId) {
    return gateways.stream().anyMatch(gateway -> gateway.exposes(nodeId));
  }

  /** Records the addresses of all live brokers. */
  public void update(Map<Integer, Endpoint> discovered) {
    assignAllPorts(discovered.keySet());
    discovered.forEach(
        (nodeId, address) -> onBrokerAddress(nodeId, address.host(), address.port(), null));
  }

  private synchronized void put(int nodeId, Endpoint address) {
    var updated = new HashMap<>(addresses);
    updated.put(nodeId, address);
    updated.keySet().removeIf(other -> !isExposed(other)); // Its port may have been reused.
    addresses = Map.copyOf(updated);
  }

  /** Records addresses that were learned earlier, unless discovery has found newer ones. */
  public synchronized void updateIfEmpty(Map<Integer, Endpoint> earlier) {
    if (addresses.isEmpty()) {
      update(earlier);
    }
  }

  /** Returns the IDs of brokers that at least one gateway does not expose. */
  SortedSet<Integer> unmappedNodeIds() {
    return unmappedNodes.nodeIds();
  }

  /** Returns the advertised addresses of the known brokers, by gateway name and node ID. */
  public Map<String, SortedMap<Integer, Endpoint>> advertisedAddresses() {
    var byGateway = new HashMap<String, SortedMap<Integer, Endpoint>>();
    for (var gateway : gateways) {
      var advertised = new TreeMap<Integer, Endpoint>();
      for (int nodeId : addresses.keySet()) {
        var address = gateway.advertisedAddress(nodeId);
        if (address != null) {
          advertised.put(nodeId, address);
        }
      }
      byGateway.put(gateway.name(), advertised);
    }
    return byGateway;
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
