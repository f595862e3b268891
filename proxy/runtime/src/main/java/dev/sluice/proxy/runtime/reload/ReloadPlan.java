// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.reload;

import dev.sluice.proxy.lifecycle.VirtualClusterState;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Draining;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Failed;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Serving;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Stopped;
import dev.sluice.proxy.lifecycle.listener.BindAddress;
import dev.sluice.proxy.protocol.Endpoint;
import dev.sluice.proxy.runtime.cluster.ConfigSection;
import dev.sluice.proxy.runtime.config.GatewayConfig;
import dev.sluice.proxy.runtime.config.GatewayConfig.NodeRouting;
import dev.sluice.proxy.runtime.config.NodeAddressMapping;
import dev.sluice.proxy.runtime.config.VirtualClusterConfig;
import dev.sluice.proxy.runtime.reload.ClusterChange.Kind;
import java.util.Collection;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;

/** Compares the desired configuration with the existing virtual clusters. Pure and immutable. */
final class ReloadPlan {

  /** What a virtual cluster has now, which may differ from the last requested configuration. */
  record Existing(VirtualClusterConfig config, VirtualClusterState state) {

    boolean hasClients() {
      return state instanceof Serving || state instanceof Draining;
    }

    boolean mayHoldPorts() {
      return !(state instanceof Failed || state instanceof Stopped);
    }
  }

  private final SortedMap<String, Existing> existing = new TreeMap<>();
  private final Map<String, VirtualClusterConfig> desired = new LinkedHashMap<>();
  private final SortedMap<String, ClusterChange> changes = new TreeMap<>();

  /** The addresses that virtual clusters give up in this reload, by their names. */
  private final SortedMap<String, Set<BindAddress>> released = new TreeMap<>();

  ReloadPlan(Collection<Existing> clusters, List<VirtualClusterConfig> configs) {
    configs.forEach(config -> desired.put(config.name(), config));
    clusters.forEach(cluster -> existing.put(cluster.config().name(), cluster));
    for (var cluster : existing.values()) {
      var name = cluster.config().name();
      var next = desired.get(name);
      if (next == null) {
        changes.put(name, new ClusterChange(name, Kind.REMOVED, Set.of(), Set.of()));
        released.put(name, bindAddresses(cluster.config()));
      } else if (!next.equals(cluster.config()) && cluster.mayHoldPorts()) {
        released.put(name, addressesOnlyIn(cluster.config(), next));
      }
    }
    desired.forEach((name, config) -> changes.put(name, classify(name, config)));
  }

  private ClusterChange classify(String name, VirtualClusterConfig config) {
    var current = existing.get(name);
    if (current == null) {
      return new ClusterChange(name, Kind.ADDED, Set.of(), portOwners(name, bindAddresses(config)));
    }
    var sections = ConfigSection.differences(current.config(), config);
    if (sections.isEmpty() && !(current.state() instanceof Failed)) {
      return new ClusterChange(name, Kind.UNCHANGED, Set.of(), Set.of());
    }
    // A virtual cluster that serves or drains has its ports open, and needs only the added ports.
    // In any other state, it may have to bind all of them.
    var needed =
        current.hasClients() ? addressesOnlyIn(config, current.config()) : bindAddresses(config);
    var kind = sections.isEmpty() ? Kind.RETRIED : Kind.CHANGED;
    return new ClusterChange(name, kind, sections, portOwners(name, needed));
  }

  /** Returns the other virtual clusters that must first release one of the needed addresses. */
  private Set<String> portOwners(String name, Set<BindAddress> needed) {
    var owners = new TreeSet<String>();
    for (var owner : released.entrySet()) {
      for (var address : owner.getValue()) {
        if (needed.stream().anyMatch(address::conflictsWith)) {
          owners.add(owner.getKey());
          break;
        }
      }
    }
    owners.remove(name);
    return owners;
  }

  private static Set<BindAddress> addressesOnlyIn(
      VirtualClusterConfig config, VirtualClusterConfig other) {
    var addresses = bindAddresses(config);
    addresses.removeAll(bindAddresses(other));
    return addresses;
  }

  private static Set<BindAddress> bindAddresses(VirtualClusterConfig config) {
    var addresses = new HashSet<BindAddress>();
    for (var gateway : config.gateways()) {
      // Gateways that route by SNI host name can listen on the same port without a conflict.
      boolean shared = gateway.nodeRouting() instanceof NodeRouting.BySniHost;
      for (int port : new NodeAddressMapping(gateway).ports().keySet()) {
        gateway.bindAddresses(port).forEach(it -> addresses.add(shared ? it.asShared() : it));
      }
    }
    return addresses;
  }

  /** Returns one change for each existing or desired virtual cluster, sorted by name. */
  List<ClusterChange> changes() {
    return List.copyOf(changes.values());
  }

  /** Returns the desired configuration of a virtual cluster that is not removed. */
  VirtualClusterConfig config(String name) {
    return Objects.requireNonNull(desired.get(name), name);
  }

  /** Returns the configuration that an existing virtual cluster had before the reload. */
  VirtualClusterConfig previousConfig(String name) {
    return Objects.requireNonNull(existing.get(name), name).config();
  }

  /**
   * If the change removes a serving virtual cluster, returns the added one that takes over its
   * ports or one of its bootstrap addresses, if any.
   */
  Optional<ClusterChange> successorOf(ClusterChange change) {
    var removed = existing.get(change.name());
    if (change.kind() != Kind.REMOVED || removed == null || !(removed.state() instanceof Serving)) {
      return Optional.empty();
    }
    for (var other : changes.values()) {
      if (other.kind() != Kind.ADDED) {
        continue;
      }
      boolean takesItsPorts = other.portOwners().contains(change.name());
      if (takesItsPorts || shareAddress(config(other.name()), removed.config())) {
        return Optional.of(other);
      }
    }
    return Optional.empty();
  }

  /**
   * Returns the configuration that the clients of a desired virtual cluster have used so far. It
   * belongs to the existing virtual cluster with the same name, or else with the same address.
   */
  Optional<VirtualClusterConfig> predecessorOf(String name) {
    var sameName = existing.get(name);
    if (sameName != null) {
      return Optional.of(sameName.config());
    }
    return existingAtAddressOf(name).stream().findFirst();
  }

  /** Returns the existing virtual clusters that share a bootstrap address with a desired one. */
  List<VirtualClusterConfig> existingAtAddressOf(String name) {
    return existing.values().stream()
        .map(Existing::config)
        .filter(it -> shareAddress(it, config(name)))
        .toList();
  }

  /** Returns whether the clients of one virtual cluster would bootstrap from the other. */
  private static boolean shareAddress(VirtualClusterConfig first, VirtualClusterConfig second) {
    return !Collections.disjoint(addresses(first), addresses(second));
  }

  private static List<Endpoint> addresses(VirtualClusterConfig config) {
    return config.gateways().stream().map(GatewayConfig::bootstrapAddress).toList();
  }

  /** Returns an added virtual cluster with the gateways and target of a removed one, if any. */
  Optional<String> renamedTo(ClusterChange change) {
    if (change.kind() != Kind.REMOVED) {
      return Optional.empty();
    }
    var removed = previousConfig(change.name());
    for (var candidate : desired.values()) {
      if (existing.containsKey(candidate.name())) {
        continue;
      }
      var differences = ConfigSection.differences(removed, candidate);
      if (!differences.contains(ConfigSection.GATEWAYS)
          && !differences.contains(ConfigSection.UPSTREAM_ADDRESSES)) {
        return Optional.of(candidate.name());
      }
    }
    return Optional.empty();
  }

  /**
   * Returns why nothing can be applied, if virtual clusters wait for each other's ports. Ports
   * cannot be swapped in one reload, because clients of both would connect to the same port.
   */
  Optional<String> findPortSwapError() {
    var deadlocked = findWaitCycles();
    if (deadlocked.isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(
        "Virtual clusters %s cannot swap ports in one reload. Move one of them to unused ports first."
            .formatted(String.join(", ", deadlocked)));
  }

  /**
   * Returns the virtual clusters that wait for each other's ports. A member of such a cycle both
   * waits for a member and is awaited by one, so all others are dropped until nothing changes.
   */
  private Set<String> findWaitCycles() {
    var candidates = new TreeMap<>(changes);
    boolean dropped = true;
    while (dropped) {
      var waiting = new HashSet<String>();
      var awaited = new HashSet<String>();
      for (var change : candidates.values()) {
        for (var owner : change.portOwners()) {
          if (candidates.containsKey(owner)) {
            waiting.add(change.name());
            awaited.add(owner);
          }
        }
      }
      dropped =
          candidates.keySet().removeIf(name -> !waiting.contains(name) || !awaited.contains(name));
    }
    return candidates.keySet();
  }
}
