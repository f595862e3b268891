// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.client;

import dev.sluice.roller.planner.config.DynamicConfigSupport;
import java.util.List;
import java.util.Optional;

/** A level of Kafka's {@code metadata.version} feature. */
public record MetadataVersion(int level) {
  public static final String FEATURE = "metadata.version";

  private static final int FIRST_NAMED_LEVEL = 4;

  /** The protocol carries only levels, and Kafka defines their names in a server library. */
  private static final List<String> NAMES =
      List.of(
          """
      3.3-IV0 3.3-IV1 3.3-IV2 3.3-IV3 3.4-IV0 3.5-IV0 3.5-IV1 3.5-IV2 3.6-IV0 3.6-IV1 3.6-IV2
      3.7-IV0 3.7-IV1 3.7-IV2 3.7-IV3 3.7-IV4 3.8-IV0 3.9-IV0 4.0-IV0 4.0-IV1 4.0-IV2 4.0-IV3
      4.1-IV0 4.1-IV1 4.2-IV0 4.2-IV1 4.3-IV0 4.4-IV0 4.4-IV1 4.4-IV2
      """
              .split("\\s"));

  /** Returns whether controllers accept Admin clients (KIP-919). */
  public boolean supportsBootstrapControllers() {
    return isAtLeast("3.7-IV0");
  }

  /** Returns what a node can change dynamically if this is the highest level that it supports. */
  public DynamicConfigSupport dynamicConfigSupport() {
    if (isAtLeast("3.9-IV0")) {
      return DynamicConfigSupport.WITH_LOG_DEFAULTS;
    }
    return isAtLeast("3.6-IV0")
        ? DynamicConfigSupport.WITHOUT_LOG_DEFAULTS
        : DynamicConfigSupport.NONE;
  }

  /**
   * Returns the option of {@code kafka-features.sh} that raises this feature and no other. {@code
   * --release-version} would raise them all (FeatureCommand.handleUpgradeOrDowngrade), and enabling
   * eligible leader replicas can lower min ISR
   * (ConfigurationControlManager.maybeGenerateElrSafetyRecords).
   */
  public String upgradeOption() {
    return "--feature " + FEATURE + "=" + level;
  }

  /** Returns the Kafka releases that can be told apart, as {@code MAJOR.MINOR}. */
  public static List<String> releases() {
    return NAMES.stream().map(MetadataVersion::releaseOf).distinct().toList();
  }

  /** Returns the release of a node for which this is the highest supported level. */
  public String release() {
    return name()
        .map(MetadataVersion::releaseOf)
        .orElse(
            level < FIRST_NAMED_LEVEL
                ? "before " + releases().getFirst()
                : "after " + releases().getLast());
  }

  private static String releaseOf(String name) {
    return name.substring(0, name.indexOf('-'));
  }

  private boolean isAtLeast(String name) {
    return level >= FIRST_NAMED_LEVEL + NAMES.indexOf(name);
  }

  private Optional<String> name() {
    int index = level - FIRST_NAMED_LEVEL;
    return index >= 0 && index < NAMES.size() ? Optional.of(NAMES.get(index)) : Optional.empty();
  }

  @Override
  public String toString() {
    return name().orElse("level " + level);
  }
}
