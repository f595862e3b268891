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
 * @param ignoredKeys config names, or prefixes ending in a dot, that are not compared
 */
public record DesiredConfig(SortedMap<String, String> values, Set<String> ignoredKeys) {

  /** Configs that identify a node or are assigned by the platform. */
  public static final Set<String> IDENTITY_KEYS =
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
    ignoredKeys = Collections.unmodifiableSet(new TreeSet<>(ignoredKeys));
  }

  public static DesiredConfig of(Map<String, String> values) {
    return new DesiredConfig(new TreeMap<>(values), IDENTITY_KEYS);
  }

  boolean ignores(String key) {
    return ignoredKeys.stream()
        .anyMatch(pattern -> pattern.endsWith(".") ? key.startsWith(pattern) : key.equals(pattern));
  }

  /** Omits the values, which may be secrets. */
  @Override
  public String toString() {
    return "Desired" + values.keySet();
  }
}
