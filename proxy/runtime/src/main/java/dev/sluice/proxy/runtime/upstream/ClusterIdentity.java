// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.upstream;

import dev.sluice.proxy.runtime.config.VirtualClusterConfig;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides which brokers a generation may use: a virtual cluster belongs to one Kafka cluster.
 *
 * <p>An address proves nothing, because another cluster's broker can listen there at any time. So
 * every broker connection carries only ApiVersions, SASL and Metadata until the cluster ID that the
 * broker has reported on that connection has passed {@link #verify}.
 *
 * <p>The expected ID is {@code targetCluster.clusterId}, or else the one in the {@link
 * ClusterIdRegistry}, or else the first that a broker reports. A generation changes the registry
 * only once it serves, so a dry run or a failed reload leaves no trace.
 *
 * <p>Thread-safe. Uses no I/O.
 */
public final class ClusterIdentity {
  private static final Logger LOG = LoggerFactory.getLogger(ClusterIdentity.class);

  private static final int MAX_FOREIGN_ADDRESSES = 1_000;

  private final VirtualClusterConfig config;
  private final ClusterIdRegistry registry;
  private final CompletableFuture<Boolean> initialized = new CompletableFuture<>();

  /** Why the addresses at which another cluster last responded are refused. */
  private final Map<InetSocketAddress, String> foreignAddresses = new ConcurrentHashMap<>();

  private volatile @Nullable String clusterId;
  private volatile boolean reportsNoId;

  /** Set if the bootstrap servers belong to different clusters, so that no broker may be used. */
  private volatile @Nullable String disagreement;

  private volatile boolean lastClaimRefused;
  private boolean serving;

  ClusterIdentity(VirtualClusterConfig config, ClusterIdRegistry registry) {
    this.config = config;
    this.registry = registry;
    this.clusterId = config.clusterId().or(() -> registry.find(config)).orElse(null);
  }

  public VirtualClusterConfig config() {
    return config;
  }

  CompletableFuture<Boolean> initialized() {
    return initialized;
  }

  /** Returns the ID of the Kafka cluster, if it is known. */
  public Optional<String> clusterId() {
    return Optional.ofNullable(clusterId);
  }

  /** Returns whether the virtual cluster has served before with this ID and these servers. */
  boolean hasServedBefore() {
    var id = clusterId;
    return id != null && registry.hasServed(config, id);
  }

  /** Returns whether no broker has responded yet, and no ID is known otherwise. */
  boolean isUndecided() {
    return clusterId == null && !reportsNoId;
  }

  /**
   * Returns whether a connection may carry any request. Cheap enough to call for each one. Call on
   * the connection's event loop.
   */
  public boolean isVerified(BrokerRouteVerifier route) {
    var expected = clusterId;
    if (expected != null) {
      return expected.equals(route.clusterId());
    }
    if (reportsNoId) {
      // These brokers report no cluster ID, so there is nothing to compare. Mark the connection as
      // verified, so that it stays usable after a reload, before the brokers have been asked again.
      route.onClusterVerified(null);
    }
    return route.isClusterVerified();
  }

  /**
   * Decides from the cluster ID that a broker has reported whether its connection may be used. If
   * no ID is expected yet, this sets it.
   */
  synchronized Admission verify(BrokerRouteVerifier route, Optional<String> reported) {
    if (clusterId == null) {
      if (disagreement != null) {
        return new Admission.Refused(disagreement);
      }
      // Another generation may have learned the ID since this one was created.
      var firstId = registry.find(config).or(() -> reported);
      firstId.ifPresentOrElse(this::learn, this::onNoClusterId);
    }
    var expected = clusterId;
    if (expected != null && !reported.equals(Optional.of(expected))) {
      return new Admission.Refused(onForeignBroker(route, reported, expected));
    }
    foreignAddresses.remove(route.address());
    // Topic prefixes are reserved by cluster ID. If the virtual cluster began to serve before that
    // ID was known, its prefix must be reserved now.
    if (serving && claim() instanceof Admission.Refused overlap) {
      return overlap;
    }
    route.onClusterVerified(expected);
    return new Admission.Granted();
  }

  private void learn(String id) {
    clusterId = id;
    if (serving) {
      registry.remember(config, id);
    }
  }

  private void onNoClusterId() {
    if (!reportsNoId) {
      reportsNoId = true;
      LOG.atWarn()
          .addKeyValue("virtualCluster", config.name())
          .log(
              "The brokers report no cluster ID, so the proxy cannot tell if an address starts to lead to another cluster");
    }
  }

  /** Remembers an address of another cluster, logs it once, and returns why it is refused. */
  private String onForeignBroker(
      BrokerRouteVerifier route, Optional<String> reported, String expected) {
    var reason =
        "%s %s, but virtual cluster %s belongs to cluster %s"
            .formatted(
                config.addressMappings().describe(route.endpoint()),
                reported.map("belongs to Kafka cluster "::concat).orElse("reports no cluster ID"),
                config.name(),
                expected);
    if (foreignAddresses.size() >= MAX_FOREIGN_ADDRESSES) {
      foreignAddresses.clear();
    }
    if (foreignAddresses.put(route.address(), reason) == null) {
      LOG.atWarn()
          .addKeyValue("virtualCluster", config.name())
          .log("Refusing a broker: {}", reason);
    }
    return reason;
  }

  /** Records what the bootstrap servers report. While no ID is known, they must all agree. */
  synchronized void compare(Map<InetSocketAddress, String> clusterIds) {
    boolean alreadyDecided = clusterId != null || disagreement != null;
    if (alreadyDecided || Set.copyOf(clusterIds.values()).size() <= 1) {
      return;
    }
    var servers = new ArrayList<String>();
    for (var entry : clusterIds.entrySet()) {
      var server = entry.getKey();
      servers.add(server.getHostString() + ":" + server.getPort() + " is in " + entry.getValue());
    }
    Collections.sort(servers);
    var reason =
        "the bootstrap servers belong to different Kafka clusters (%s)"
            .formatted(String.join(", ", servers));
    // Keep refusing even if the servers stop disagreeing. One of them may just be down, and the
    // remaining server may belong to the wrong cluster.
    disagreement = reason;
    LOG.atError()
        .addKeyValue("virtualCluster", config.name())
        .log("Refusing all brokers: {}", reason);
  }

  /** Returns why the bootstrap servers cannot be used, if they disagree. */
  public Optional<String> disagreement() {
    return clusterId == null ? Optional.ofNullable(disagreement) : Optional.empty();
  }

  /**
   * Describes how this generation's tenant would overlap with another, without claiming it.
   *
   * @param ignored the names of virtual clusters that do not count
   */
  public Optional<String> findOverlap(Set<String> ignored) {
    return clusterId().flatMap(id -> registry.findOverlap(config, id, ignored));
  }

  /**
   * Tries again to reserve a topic prefix that was refused. Describes the overlap with another
   * virtual cluster's prefix, if it remains.
   */
  public Optional<String> overlap() {
    if (lastClaimRefused && claim() instanceof Admission.Refused(var overlap)) {
      return Optional.of(overlap);
    }
    return Optional.empty();
  }

  /** Returns whether this identity would make a probe avoid or fail any address. */
  boolean refusesAnyAddress() {
    return !foreignAddresses.isEmpty() || disagreement().isPresent();
  }

  /**
   * Claims this generation's tenant (its topic prefix) in the Kafka cluster, unless it overlaps
   * with another. While the cluster ID is unknown, the claim is left to {@link #verify}.
   */
  public synchronized Admission claim() {
    var id = clusterId;
    Admission admission = id == null ? new Admission.Granted() : registry.claim(this, id);
    lastClaimRefused = admission instanceof Admission.Refused;
    return admission;
  }

  /** Returns why a connection to the address was last refused, unless that has changed since. */
  Optional<String> refusal(InetSocketAddress address) {
    return Optional.ofNullable(foreignAddresses.get(address)).or(this::disagreement);
  }

  /** Called when nothing responds at an address, so that it may belong to any cluster next. */
  void onUnreachable(InetSocketAddress address) {
    foreignAddresses.remove(address);
  }

  /** Called when the generation's initialization has ended. */
  public void onInitialized() {
    initialized.complete(true);
  }

  /** Makes this the Kafka cluster of the virtual cluster. Call before it accepts connections. */
  public synchronized void onServing() {
    serving = true;
    // The previous generation may have learned an ID while this one was being initialized.
    config.clusterId().or(() -> registry.find(config)).or(this::clusterId).ifPresent(this::learn);
    var _ = claim(); // If it is refused, verify() refuses each broker connection.
  }

  /** Releases the claim. Idempotent. */
  public void close() {
    registry.close(this);
    onInitialized();
  }
}
