package dev.sluice.simulation.reload;

import dev.sluice.lifecycle.reload.BindAddress;
import dev.sluice.lifecycle.reload.ConfigFingerprint;
import dev.sluice.lifecycle.reload.ConfigSection;
import dev.sluice.simulation.SeededRandom;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;

/** Assigns one port to each cluster, sometimes reusing another cluster's previous port. */
final class SimPorts {

  /** The start of the range used to resolve conflicts. */
  private static final int FIRST_SPARE = 1_000;

  private final SeededRandom chance;

  SimPorts(SeededRandom chance) {
    this.chance = chance;
  }

  /** Creates a fingerprint bound to the port in the gateways section. */
  static ConfigFingerprint placed(Map<ConfigSection, String> values) {
    int port = Integer.parseInt(Objects.requireNonNull(values.get(ConfigSection.GATEWAYS)));
    return new ConfigFingerprint(values, new TreeSet<>(List.of(new BindAddress("", port))));
  }

  /** Sometimes moves a cluster to a previously used port, keeping all ports distinct. */
  SortedMap<String, ConfigFingerprint> moved(
      SortedMap<String, ConfigFingerprint> next, SortedMap<String, ConfigFingerprint> former) {
    if (!next.isEmpty() && !former.isEmpty() && chance.onceIn(3)) {
      var mover = chance.oneOf(List.copyOf(next.keySet()));
      var owner = chance.oneOf(List.copyOf(former.keySet()));
      var port = port(Objects.requireNonNull(former.get(owner)));
      next.computeIfPresent(mover, (_, blueprint) -> at(port, blueprint));
    }
    return distinct(next);
  }

  /** Gives a contested port to the first cluster and spare ports to the others. */
  private SortedMap<String, ConfigFingerprint> distinct(
      SortedMap<String, ConfigFingerprint> wanted) {
    var taken = new TreeMap<Integer, String>();
    var all = new TreeMap<String, ConfigFingerprint>();
    wanted.forEach(
        (name, blueprint) -> {
          int port = port(blueprint);
          while (taken.putIfAbsent(port, name) != null) {
            port = FIRST_SPARE + chance.between(0, 5);
          }
          all.put(name, at(port, blueprint));
        });
    return all;
  }

  private static int port(ConfigFingerprint blueprint) {
    return blueprint.places().getFirst().port();
  }

  private static ConfigFingerprint at(int port, ConfigFingerprint blueprint) {
    var values = new EnumMap<ConfigSection, String>(ConfigSection.class);
    values.putAll(blueprint.values());
    values.put(ConfigSection.GATEWAYS, Integer.toString(port));
    return placed(values);
  }
}
