// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.config;

import dev.sluice.roller.planner.config.CurrentConfigEntry.Source;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The values of one setting that Kafka reports, in the unit of its primary name.
 *
 * @param brokerValue the dynamic value for this node
 * @param clusterValue the dynamic default for the cluster
 * @param staticValue the value in the file that the node started with
 * @param fileValue the value in the desired file
 * @param startupValue the value that the running node would use without dynamic configs
 * @param current the value that the node reports to be using
 * @param target the value that the node would use if it started with the desired file alone
 */
record SettingValues(
    String key,
    ConfigKeyInfo.ValueType type,
    @Nullable String brokerValue,
    @Nullable String clusterValue,
    @Nullable String staticValue,
    @Nullable String fileValue,
    @Nullable String startupValue,
    @Nullable String current,
    @Nullable String target) {

  static SettingValues of(String key, ConfigSources values) {
    // A listener's key that is not set inherits from the key without the listener prefix
    // (AbstractConfig.valuesWithPrefixOverride).
    String baseKey = values.catalog().baseKey(key);
    String defaultValue = values.defaultSetting(key);
    String brokerValue = values.stored(key, Source.DYNAMIC_BROKER);
    String clusterValue = values.stored(key, Source.DYNAMIC_CLUSTER);
    String staticValue = values.loadedSetting(key);
    String fileValue = values.desiredSetting(key);
    String startupValue = first(staticValue, values.loadedSetting(baseKey), defaultValue);
    String current = startupValue;
    if (values.hasOverride(key)) {
      // A node can store a dynamic value and then reject it, so the reported value decides.
      current = first(values.reported(key), brokerValue, clusterValue);
    } else if (staticValue == null && values.hasOverride(baseKey)) {
      current = values.reported(baseKey);
    }
    return new SettingValues(
        key,
        values.catalog().find(key).orElseThrow().valueType(),
        brokerValue,
        clusterValue,
        staticValue,
        fileValue,
        startupValue,
        current,
        first(fileValue, values.desiredSetting(baseKey), defaultValue));
  }

  boolean hasOverride() {
    return brokerValue != null || clusterValue != null;
  }

  /** Returns the dynamic value with the highest precedence, if there is one. */
  @Nullable String override() {
    return first(brokerValue, clusterValue);
  }

  @Nullable String withoutBrokerValue() {
    return first(clusterValue, startupValue);
  }

  boolean isEquivalent(@Nullable String left, @Nullable String right) {
    if (left == null || right == null) {
      return Objects.equals(left, right);
    }
    return type.isEquivalent(left, right);
  }

  private static @Nullable String first(@Nullable String... candidates) {
    for (String candidate : candidates) {
      if (candidate != null) {
        return candidate;
      }
    }
    return null;
  }
}
