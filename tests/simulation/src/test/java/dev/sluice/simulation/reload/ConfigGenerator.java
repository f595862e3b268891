package dev.sluice.simulation.reload;

import dev.sluice.lifecycle.reload.ConfigFingerprint;
import dev.sluice.lifecycle.reload.ConfigSection;
import dev.sluice.simulation.SeededRandom;
import java.util.EnumMap;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;

/** Generates a sequence of random configurations, each a small change from the previous one. */
final class ConfigGenerator {

  private static final List<String> NAMES = List.of("audit", "billing", "orders", "payments");

  /** Entries have the form {@code clusterId/address}. */
  private static final List<String> UPSTREAMS = List.of("east/1", "east/2", "west/1");

  private static final List<ConfigSection> SIMPLE_SECTIONS =
      List.of(
          ConfigSection.DRAIN_TIMEOUT,
          ConfigSection.LIMITS,
          ConfigSection.FILTERS,
          ConfigSection.API_VERSIONS);

  private static final int PORTS_PER_CLUSTER = 10;

  private final SeededRandom random;
  private final SimPortAllocator ports;

  ConfigGenerator(SeededRandom random) {
    this.random = random;
    this.ports = new SimPortAllocator(random);
  }

  /** Returns a configuration with a random subset of the clusters. */
  SortedMap<String, ConfigFingerprint> initial() {
    var configs = new TreeMap<String, ConfigFingerprint>();
    for (var name : NAMES) {
      if (!random.oneIn(4)) {
        configs.put(name, create(name));
      }
    }
    return configs;
  }

  /** Randomly changes, removes, adds or renames each cluster. */
  SortedMap<String, ConfigFingerprint> next(SortedMap<String, ConfigFingerprint> previous) {
    var next = new TreeMap<String, ConfigFingerprint>();
    for (var name : NAMES) {
      var alternateName = alternateName(name);
      if (previous.containsKey(name)) {
        evolve(next, name, alternateName, Objects.requireNonNull(previous.get(name)));
      } else if (previous.containsKey(alternateName)) {
        evolve(next, alternateName, name, Objects.requireNonNull(previous.get(alternateName)));
      } else if (random.oneIn(3)) {
        next.put(name, create(name));
      }
    }
    return ports.reassign(next, previous);
  }

  static String kafkaClusterId(ConfigFingerprint fingerprint) {
    var upstream =
        Objects.requireNonNull(fingerprint.values().get(ConfigSection.UPSTREAM_ADDRESSES));
    return upstream.substring(0, upstream.indexOf('/'));
  }

  private void evolve(
      SortedMap<String, ConfigFingerprint> next,
      String name,
      String alternateName,
      ConfigFingerprint fingerprint) {
    switch (random.between(1, 12)) {
      case 1 -> {}
      case 2 -> next.put(alternateName, fingerprint);
      case 3, 4, 5, 6 -> next.put(name, mutate(name, fingerprint));
      default -> next.put(name, fingerprint);
    }
  }

  private static String alternateName(String name) {
    return "new-" + name;
  }

  private ConfigFingerprint create(String name) {
    return fillMissing(name, new EnumMap<>(ConfigSection.class));
  }

  private ConfigFingerprint mutate(String name, ConfigFingerprint previous) {
    var values = new EnumMap<ConfigSection, String>(ConfigSection.class);
    values.putAll(previous.values());
    switch (random.between(1, 3)) {
      case 1 -> values.remove(ConfigSection.UPSTREAM_ADDRESSES);
      case 2 -> values.remove(ConfigSection.GATEWAYS);
      default -> values.remove(random.oneOf(SIMPLE_SECTIONS));
    }
    return fillMissing(name, values);
  }

  /** Chooses random values for the missing sections. */
  private ConfigFingerprint fillMissing(String name, EnumMap<ConfigSection, String> values) {
    int basePort = (1 + NAMES.indexOf(name.replace("new-", ""))) * PORTS_PER_CLUSTER;
    values.computeIfAbsent(ConfigSection.UPSTREAM_ADDRESSES, _ -> random.oneOf(UPSTREAMS));
    values.computeIfAbsent(
        ConfigSection.GATEWAYS, _ -> Integer.toString(basePort + random.between(0, 2)));
    for (var section : SIMPLE_SECTIONS) {
      values.computeIfAbsent(section, _ -> Integer.toString(random.between(1, 3)));
    }
    return SimPortAllocator.toFingerprint(values);
  }
}
