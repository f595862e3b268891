// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.upstream;

import dev.sluice.proxy.runtime.config.FilterConfig;
import dev.sluice.proxy.runtime.config.VirtualClusterConfig;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Remembers which Kafka cluster each virtual cluster of the process belongs to, and which tenants
 * share a Kafka cluster.
 *
 * <p>An ID outlives generations, and also the removal of its virtual cluster, because clients do.
 * They know a virtual cluster only by its address, so one that reuses a gateway's bootstrap address
 * under a new name inherits the ID too.
 *
 * <p>Thread-safe.
 */
public final class ClusterIdRegistry {
  private static final int MAX_REMEMBERED = 100_000;

  /**
   * By virtual cluster name, by a gateway's {@code host:port}, and by {@link #targetKey}. The keys
   * are part of the take-over protocol.
   */
  private final SequencedMap<String, String> clusterIds = new LinkedHashMap<>();

  /** The identities of the unreleased generations, oldest first. */
  private final Set<ClusterIdentity> open = new LinkedHashSet<>();

  /** The cluster IDs in which generations have been allowed to serve their tenants. */
  private final Map<ClusterIdentity, String> claims = new HashMap<>();

  /**
   * The drained virtual clusters by name. Their data is still there, so they keep their tenants.
   */
  private final Map<String, VirtualClusterConfig> drained = new HashMap<>();

  /** Returns what a process that takes over must {@link #inherit}. The keys are opaque. */
  public synchronized Map<String, String> snapshot() {
    return new LinkedHashMap<>(clusterIds);
  }

  /** Adopts the {@link #snapshot} of a previous process. */
  public synchronized void inherit(Map<String, String> previous) {
    clusterIds.putAll(previous);
  }

  /** Returns the ID of the Kafka cluster that the clients of this virtual cluster have used. */
  public synchronized Optional<String> find(VirtualClusterConfig config) {
    return keys(config).stream().map(clusterIds::get).filter(Objects::nonNull).findFirst();
  }

  /** Returns a warning if the configuration gives clients another Kafka cluster. */
  public synchronized Optional<String> findClusterChangeWarning(VirtualClusterConfig config) {
    var current = find(config);
    var next = config.clusterId();
    if (current.isEmpty() || next.isEmpty() || current.equals(next)) {
      return Optional.empty();
    }
    return Optional.of(
        "The new clusterId moves virtual cluster %s from Kafka cluster %s to %s. Once that is applied, restart its clients: their producer IDs and offsets are not valid there, so they can lose or skip records."
            .formatted(config.name(), current.get(), next.get()));
  }

  /** Creates the identity of a new generation, which the caller must close. */
  public synchronized ClusterIdentity open(VirtualClusterConfig config) {
    var identity = new ClusterIdentity(config, this);
    open.add(identity);
    return identity;
  }

  synchronized void close(ClusterIdentity identity) {
    open.remove(identity);
    claims.remove(identity);
  }

  /** Returns whether the virtual cluster has served this ID with the same bootstrap servers. */
  synchronized boolean hasServed(VirtualClusterConfig config, String clusterId) {
    return clusterId.equals(clusterIds.get(targetKey(config)));
  }

  synchronized void remember(VirtualClusterConfig config, String clusterId) {
    clusterIds.putLast(targetKey(config), clusterId);
    keys(config).forEach(key -> clusterIds.putLast(key, clusterId));
    while (clusterIds.size() > MAX_REMEMBERED) {
      clusterIds.pollFirstEntry();
    }
  }

  private static List<String> keys(VirtualClusterConfig config) {
    return Stream.concat(
            Stream.of(config.name()),
            config.gateways().stream().map(gateway -> gateway.bootstrapAddress().toString()))
        .toList();
  }

  private static String targetKey(VirtualClusterConfig config) {
    return config.name() + " " + config.bootstrapServers();
  }

  /**
   * Returns a stage that completes when the earlier generations whose tenants could overlap with
   * this one's have been initialized, so that the order of the configuration decides between them.
   */
  public synchronized CompletionStage<Void> afterEarlierTenants(ClusterIdentity identity) {
    if (identity.config().filters().isEmpty()) {
      return CompletableFuture.allOf();
    }
    var earlier = new ArrayList<CompletableFuture<?>>();
    for (var other : open) {
      if (other.equals(identity)) {
        break;
      }
      if (identity.config().findFilterConflict(other.config(), _ -> true).isPresent()) {
        earlier.add(other.initialized());
      }
    }
    return CompletableFuture.allOf(earlier.toArray(CompletableFuture<?>[]::new));
  }

  /** Describes how a generation's tenant would overlap with another in a Kafka cluster. */
  synchronized Optional<String> findOverlap(
      VirtualClusterConfig config, String clusterId, Set<String> ignored) {
    if (config.filters().isEmpty()) {
      return Optional.empty();
    }
    var tenants = tenantsOf(clusterId);
    tenants.removeIf(tenant -> ignored.contains(tenant.name()));
    // A filter that is already in use exposes nothing new, even if a reload renames it.
    var inUse = new ArrayList<FilterConfig>();
    for (var tenant : tenants) {
      if (tenant.name().equals(config.name())) {
        inUse.addAll(tenant.filters());
      }
    }
    Predicate<FilterConfig> isNew = filter -> inUse.stream().noneMatch(filter::isEquivalent);
    for (var tenant : tenants) {
      var conflict = config.findFilterConflict(tenant, isNew);
      if (conflict.isPresent()) {
        return conflict;
      }
    }
    return Optional.empty();
  }

  /** Returns the running and the drained virtual clusters that belong to a Kafka cluster. */
  private List<VirtualClusterConfig> tenantsOf(String clusterId) {
    var tenants = new ArrayList<VirtualClusterConfig>();
    for (var claim : claims.entrySet()) {
      if (claim.getValue().equals(clusterId)) {
        tenants.add(claim.getKey().config());
      }
    }
    for (var config : drained.values()) {
      if (find(config).equals(Optional.of(clusterId))) {
        tenants.add(config);
      }
    }
    return tenants;
  }

  /** Keeps a virtual cluster's tenant for it while it has no generation. */
  public synchronized void reserveTenant(VirtualClusterConfig config) {
    drained.put(config.name(), config);
  }

  /** Ends {@link #reserveTenant}, if it applies. */
  public synchronized void releaseTenant(String virtualCluster) {
    drained.remove(virtualCluster);
  }

  /**
   * Reserves a virtual cluster's topic prefix in a Kafka cluster, unless it overlaps with the
   * prefix of another virtual cluster.
   */
  synchronized Admission claim(ClusterIdentity identity, String clusterId) {
    if (clusterId.equals(claims.get(identity))) {
      return new Admission.Granted();
    }
    var overlap = findOverlap(identity.config(), clusterId, Set.of());
    if (overlap.isPresent()) {
      return new Admission.Refused(overlap.get());
    }
    if (open.contains(identity)) { // Nothing would release the claim of a closed generation.
      claims.put(identity, clusterId);
    }
    return new Admission.Granted();
  }
}
