package dev.sluice.planner.config;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The configuration that a node should have.
 *
 * @param values the values by config name
 * @param ignored config names, or prefixes ending in a dot, that are not compared
 */
public record DesiredConfig(SortedMap<String, String> values, Set<String> ignored) {

  /** Configs that identify a node or are assigned by the platform. */
  public static final Set<String> IDENTITY =
      Collections.unmodifiableSet(
          new TreeSet<>(
              List.of(
                  "advertised.listeners",
                  "broker.id",
                  "broker.rack",
                  "listeners",
                  "node.id",
                  "process.roles")));

  public DesiredConfig {
    values = Collections.unmodifiableSortedMap(new TreeMap<>(values));
    ignored = Collections.unmodifiableSet(new TreeSet<>(ignored));
  }

  public static DesiredConfig of(Map<String, String> values) {
    return new DesiredConfig(new TreeMap<>(values), IDENTITY);
  }

  boolean ignores(String key) {
    return ignored.stream()
        .anyMatch(each -> each.endsWith(".") ? key.startsWith(each) : key.equals(each));
  }

  /** Omits the values, which may be secrets. */
  @Override
  public String toString() {
    return "Desired" + values.keySet();
  }
}
