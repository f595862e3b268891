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
final class SimPortAllocator {

  /** The start of the range used to resolve conflicts. */
  private static final int FIRST_SPARE_PORT = 1_000;

  private final SeededRandom random;

  SimPortAllocator(SeededRandom random) {
    this.random = random;
  }

  /** Creates a fingerprint bound to the port in the gateways section. */
  static ConfigFingerprint toFingerprint(Map<ConfigSection, String> values) {
    int port = Integer.parseInt(Objects.requireNonNull(values.get(ConfigSection.GATEWAYS)));
    return new ConfigFingerprint(values, new TreeSet<>(List.of(new BindAddress("", port))));
  }

  /** Sometimes moves a cluster to a previously used port, keeping all ports distinct. */
  SortedMap<String, ConfigFingerprint> reassign(
      SortedMap<String, ConfigFingerprint> next, SortedMap<String, ConfigFingerprint> previous) {
    if (!next.isEmpty() && !previous.isEmpty() && random.oneIn(3)) {
      var movedCluster = random.oneOf(List.copyOf(next.keySet()));
      var owner = random.oneOf(List.copyOf(previous.keySet()));
      var port = port(Objects.requireNonNull(previous.get(owner)));
      next.computeIfPresent(movedCluster, (_, fingerprint) -> withPort(port, fingerprint));
    }
    return resolveConflicts(next);
  }

  /** Gives a contested port to the first cluster and spare ports to the others. */
  private SortedMap<String, ConfigFingerprint> resolveConflicts(
      SortedMap<String, ConfigFingerprint> desired) {
    var ownersByPort = new TreeMap<Integer, String>();
    var resolved = new TreeMap<String, ConfigFingerprint>();
    desired.forEach(
        (name, fingerprint) -> {
          int port = port(fingerprint);
          while (ownersByPort.putIfAbsent(port, name) != null) {
            port = FIRST_SPARE_PORT + random.between(0, 5);
          }
          resolved.put(name, withPort(port, fingerprint));
        });
    return resolved;
  }

  private static int port(ConfigFingerprint fingerprint) {
    return fingerprint.bindAddresses().getFirst().port();
  }

  private static ConfigFingerprint withPort(int port, ConfigFingerprint fingerprint) {
    var values = new EnumMap<ConfigSection, String>(ConfigSection.class);
    values.putAll(fingerprint.values());
    values.put(ConfigSection.GATEWAYS, Integer.toString(port));
    return toFingerprint(values);
  }
}
