// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.config;

import java.util.Collections;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The configuration of a running node.
 *
 * @param entries the result of DescribeConfigs, by config name
 * @param broker whether the node currently has the broker role
 * @param controller whether the node currently has the controller role
 * @param described false if the node cannot be asked for its configuration, so that there are no
 *     entries
 * @param support what the node's Kafka release can change without a restart
 */
public record CurrentConfig(
    SortedMap<String, CurrentConfigEntry> entries,
    boolean broker,
    boolean controller,
    boolean described,
    DynamicConfigSupport support) {

  /** A dedicated controller that does not accept DescribeConfigs from the roller. */
  public static final CurrentConfig UNDESCRIBED_CONTROLLER =
      new CurrentConfig(new TreeMap<>(), false, true, false, DynamicConfigSupport.NONE);

  /**
   * Creates the current config of a node.
   *
   * @throws IllegalArgumentException if the node has no role
   */
  public CurrentConfig {
    entries = Collections.unmodifiableSortedMap(new TreeMap<>(entries));
    if (!broker && !controller) {
      throw new IllegalArgumentException("A node must have the broker or controller role");
    }
  }

  public static CurrentConfig of(
      Map<String, CurrentConfigEntry> entries,
      boolean broker,
      boolean controller,
      DynamicConfigSupport support) {
    return new CurrentConfig(new TreeMap<>(entries), broker, controller, true, support);
  }

  CurrentConfig withoutBrokerOverrides() {
    var shared = new TreeMap<>(entries);
    shared.replaceAll(
        (_, entry) -> {
          var bySource = new TreeMap<>(entry.bySource());
          bySource.remove(CurrentConfigEntry.Source.DYNAMIC_BROKER);
          return new CurrentConfigEntry(entry.value(), bySource, entry.sensitive());
        });
    return new CurrentConfig(shared, broker, controller, described, support);
  }
}
