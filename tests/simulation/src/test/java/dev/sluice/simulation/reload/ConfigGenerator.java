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

  private static final List<ConfigSection> SIMPLE =
      List.of(
          ConfigSection.DRAIN_TIMEOUT,
          ConfigSection.LIMITS,
          ConfigSection.FILTERS,
          ConfigSection.API_VERSIONS);

  private static final int PORTS_OF_EACH = 10;

  private final SeededRandom chance;
  private final SimPorts ports;

  ConfigGenerator(SeededRandom chance) {
    this.chance = chance;
    this.ports = new SimPorts(chance);
  }

  /** Returns a configuration with a random subset of the clusters. */
  SortedMap<String, ConfigFingerprint> first() {
    var made = new TreeMap<String, ConfigFingerprint>();
    for (var name : NAMES) {
      if (!chance.onceIn(4)) {
        made.put(name, made(name));
      }
    }
    return made;
  }

  /** Randomly changes, removes, adds or renames each cluster. */
  SortedMap<String, ConfigFingerprint> after(SortedMap<String, ConfigFingerprint> former) {
    var next = new TreeMap<String, ConfigFingerprint>();
    for (var name : NAMES) {
      var other = other(name);
      if (former.containsKey(name)) {
        keep(next, name, other, Objects.requireNonNull(former.get(name)));
      } else if (former.containsKey(other)) {
        keep(next, other, name, Objects.requireNonNull(former.get(other)));
      } else if (chance.onceIn(3)) {
        next.put(name, made(name));
      }
    }
    return ports.moved(next, former);
  }

  static String kafkaCluster(ConfigFingerprint blueprint) {
    var upstream = Objects.requireNonNull(blueprint.values().get(ConfigSection.UPSTREAM_ADDRESSES));
    return upstream.substring(0, upstream.indexOf('/'));
  }

  private void keep(
      SortedMap<String, ConfigFingerprint> next,
      String name,
      String other,
      ConfigFingerprint blueprint) {
    switch (chance.between(1, 12)) {
      case 1 -> {}
      case 2 -> next.put(other, blueprint);
      case 3, 4, 5, 6 -> next.put(name, changed(name, blueprint));
      default -> next.put(name, blueprint);
    }
  }

  private static String other(String name) {
    return "new-" + name;
  }

  private ConfigFingerprint made(String name) {
    return with(name, new EnumMap<>(ConfigSection.class));
  }

  private ConfigFingerprint changed(String name, ConfigFingerprint former) {
    var values = new EnumMap<ConfigSection, String>(ConfigSection.class);
    values.putAll(former.values());
    switch (chance.between(1, 3)) {
      case 1 -> values.remove(ConfigSection.UPSTREAM_ADDRESSES);
      case 2 -> values.remove(ConfigSection.GATEWAYS);
      default -> values.remove(chance.oneOf(SIMPLE));
    }
    return with(name, values);
  }

  /** Chooses random values for the missing sections. */
  private ConfigFingerprint with(String name, EnumMap<ConfigSection, String> values) {
    int first = (1 + NAMES.indexOf(name.replace("new-", ""))) * PORTS_OF_EACH;
    values.computeIfAbsent(ConfigSection.UPSTREAM_ADDRESSES, _ -> chance.oneOf(UPSTREAMS));
    values.computeIfAbsent(
        ConfigSection.GATEWAYS, _ -> Integer.toString(first + chance.between(0, 2)));
    for (var aspect : SIMPLE) {
      values.computeIfAbsent(aspect, _ -> Integer.toString(chance.between(1, 3)));
    }
    return SimPorts.placed(values);
  }
}
