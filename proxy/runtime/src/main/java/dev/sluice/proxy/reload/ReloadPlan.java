package dev.sluice.proxy.reload;

import dev.sluice.lifecycle.VirtualClusterState;
import dev.sluice.lifecycle.VirtualClusterState.Draining;
import dev.sluice.lifecycle.VirtualClusterState.Failed;
import dev.sluice.lifecycle.VirtualClusterState.Serving;
import dev.sluice.lifecycle.VirtualClusterState.Stopped;
import dev.sluice.lifecycle.listener.BindAddress;
import dev.sluice.protocol.Endpoint;
import dev.sluice.proxy.cluster.ConfigSection;
import dev.sluice.proxy.config.GatewayConfig;
import dev.sluice.proxy.config.GatewayConfig.NodeRouting;
import dev.sluice.proxy.config.NodeAddressMapping;
import dev.sluice.proxy.config.VirtualClusterConfig;
import dev.sluice.proxy.reload.ClusterChange.Kind;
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
  }

  private final SortedMap<String, Existing> existing = new TreeMap<>();
  private final Map<String, VirtualClusterConfig> desired = new LinkedHashMap<>();
  private final SortedMap<String, ClusterChange> changes = new TreeMap<>();

  /** The addresses that virtual clusters give up in this reload, by their names. */
  private final SortedMap<String, Set<BindAddress>> released = new TreeMap<>();

  ReloadPlan(Collection<Existing> clusters, List<VirtualClusterConfig> configs) {
    configs.forEach(config -> desired.put(config.name(), config));
    clusters.forEach(cluster -> existing.put(cluster.config().name(), cluster));
    existing.forEach(
        (name, cluster) -> {
          var next = desired.get(name);
          if (next == null) {
            changes.put(name, new ClusterChange(name, Kind.REMOVED, Set.of(), Set.of()));
            released.put(name, bindAddresses(cluster.config()));
          } else if (!next.equals(cluster.config())
              && !(cluster.state() instanceof Failed || cluster.state() instanceof Stopped)) {
            released.put(name, addressesOnlyIn(cluster.config(), next));
          }
        });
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
    // One that is initializing may not have bound its current addresses, so it needs all of them.
    var needed =
        current.hasClients() ? addressesOnlyIn(config, current.config()) : bindAddresses(config);
    var kind = sections.isEmpty() ? Kind.RETRIED : Kind.CHANGED;
    return new ClusterChange(name, kind, sections, portOwners(name, needed));
  }

  private Set<String> portOwners(String name, Set<BindAddress> needed) {
    var owners = new TreeSet<String>();
    released.forEach(
        (other, addresses) -> {
          if (addresses.stream().anyMatch(held -> needed.stream().anyMatch(held::conflictsWith))) {
            owners.add(other);
          }
        });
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
   * Returns the addition that takes over the ports or an address of a removed, serving virtual
   * cluster.
   */
  Optional<ClusterChange> successorOf(ClusterChange change) {
    var removed = existing.get(change.name());
    if (change.kind() != Kind.REMOVED || removed == null || !(removed.state() instanceof Serving)) {
      return Optional.empty();
    }
    return changes.values().stream()
        .filter(other -> other.kind() == Kind.ADDED)
        .filter(
            added ->
                added.portOwners().contains(change.name())
                    || shareAddress(config(added.name()), removed.config()))
        .findFirst();
  }

  /**
   * Returns what the clients of a desired virtual cluster have used so far: the existing one of the
   * same name, or else the one with the same address.
   */
  Optional<VirtualClusterConfig> predecessorOf(String name) {
    return Optional.ofNullable(existing.get(name))
        .map(Existing::config)
        .or(() -> withAddressOf(name).stream().findFirst());
  }

  /** Returns the existing virtual clusters whose clients will reach a desired one. */
  List<VirtualClusterConfig> withAddressOf(String name) {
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
    var removed = Objects.requireNonNull(existing.get(change.name())).config();
    var endpoints = Set.of(ConfigSection.GATEWAYS, ConfigSection.UPSTREAM_ADDRESSES);
    return desired.values().stream()
        .filter(added -> !existing.containsKey(added.name()))
        .filter(added -> Collections.disjoint(ConfigSection.differences(removed, added), endpoints))
        .map(VirtualClusterConfig::name)
        .findFirst();
  }

  /**
   * Returns why nothing can be applied, if virtual clusters wait for each other's ports. Ports
   * cannot be swapped in one reload, because clients of both would connect to the same port.
   */
  Optional<String> findPortSwap() {
    var waiting = new TreeMap<String, Set<String>>();
    changes.forEach((name, change) -> waiting.put(name, new TreeSet<>(change.portOwners())));
    while (waiting.values().removeIf(Set::isEmpty)) {
      waiting.values().forEach(owners -> owners.retainAll(waiting.keySet()));
    }
    while (waiting
        .keySet()
        .removeIf(name -> waiting.values().stream().noneMatch(owners -> owners.contains(name)))) {
      // Prunes the virtual clusters that wait for the cycle but are not part of it.
    }
    return waiting.isEmpty()
        ? Optional.empty()
        : Optional.of(
            "Virtual clusters %s cannot swap ports in one reload. Move one of them to unused ports first."
                .formatted(String.join(", ", waiting.keySet())));
  }
}
