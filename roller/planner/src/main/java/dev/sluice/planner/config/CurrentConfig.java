package dev.sluice.planner.config;

import java.util.Collections;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The configuration that a server has.
 *
 * @param entries by key, as Kafka describes them
 * @param broker whether it actually runs as a broker
 * @param controller whether it actually runs as a controller
 */
public record CurrentConfig(
    SortedMap<String, CurrentConfigEntry> entries, boolean broker, boolean controller) {

  public CurrentConfig {
    entries = Collections.unmodifiableSortedMap(new TreeMap<>(entries));
    if (!broker && !controller) {
      throw new IllegalArgumentException("expected a broker or a controller, found neither");
    }
  }

  public static CurrentConfig of(
      Map<String, CurrentConfigEntry> entries, boolean broker, boolean controller) {
    return new CurrentConfig(new TreeMap<>(entries), broker, controller);
  }

  CurrentConfig withoutBrokerOverrides() {
    var shared = new TreeMap<>(entries);
    shared.replaceAll(
        (_, entry) -> {
          var bySource = new TreeMap<>(entry.bySource());
          bySource.remove(CurrentConfigEntry.Source.DYNAMIC_BROKER);
          return new CurrentConfigEntry(entry.value(), bySource, entry.sensitive());
        });
    return new CurrentConfig(shared, broker, controller);
  }
}
