// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.config;

import java.util.List;
import java.util.Map;

/**
 * Broker configs that are different names for one setting
 * (DynamicBrokerConfig.brokerConfigSynonyms).
 */
final class ConfigSynonyms {

  /**
   * The fallback for {@code log.flush.interval.ms}, but also the period of the broker's flusher.
   */
  private static final String FLUSH_SCHEDULER = "log.flush.scheduler.interval.ms";

  private static final List<List<String>> GROUPS =
      List.of(
          List.of("log.retention.ms", "log.retention.minutes", "log.retention.hours"),
          List.of("log.roll.ms", "log.roll.hours"),
          List.of("log.roll.jitter.ms", "log.roll.jitter.hours"),
          List.of("log.flush.interval.ms", FLUSH_SCHEDULER),
          List.of("log.dirs", "log.dir"));

  private static final Map<String, Long> UNIT_MS =
      Map.of(
          "log.retention.minutes",
          60_000L,
          "log.retention.hours",
          3_600_000L,
          "log.roll.hours",
          3_600_000L,
          "log.roll.jitter.hours",
          3_600_000L);

  private ConfigSynonyms() {}

  /** Returns all names of a setting in order of precedence. */
  static List<String> of(String key) {
    if (key.equals(FLUSH_SCHEDULER)) {
      return List.of(key);
    }
    return GROUPS.stream().filter(group -> group.contains(key)).findFirst().orElse(List.of(key));
  }

  /** Returns the name with the highest precedence, the only one that can be set dynamically. */
  static String primary(String key) {
    return of(key).getFirst();
  }

  /**
   * Converts a value to the unit of the primary name. Malformed values are left for Kafka to
   * reject.
   */
  static String toPrimaryUnit(String key, String value) {
    Long unitMs = UNIT_MS.get(key);
    if (unitMs == null) {
      return value;
    }
    try {
      return Long.toString(Math.max(-1, Integer.parseInt(value.strip()) * unitMs));
    } catch (NumberFormatException _) {
      return value + " (" + key + ")";
    }
  }
}
