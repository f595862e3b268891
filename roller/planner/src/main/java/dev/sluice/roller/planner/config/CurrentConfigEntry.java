// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.config;

import java.util.Comparator;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * One config of a running node, as DescribeConfigs reports it.
 *
 * @param value the value in use; null if the config is unset or sensitive
 * @param bySource the values stored under this exact name, including overridden ones; sensitive
 *     values are empty
 * @param sensitive whether Kafka withholds the values
 */
public record CurrentConfigEntry(
    @Nullable String value, Map<Source, String> bySource, boolean sensitive) {

  public CurrentConfigEntry {
    bySource = Map.copyOf(bySource);
  }

  /** Config sources in order of precedence. */
  public enum Source {
    DYNAMIC_BROKER,
    DYNAMIC_CLUSTER,
    STATIC,
    DEFAULT
  }

  /** Returns the source with the highest precedence. */
  public Source source() {
    return bySource.keySet().stream().min(Comparator.naturalOrder()).orElse(Source.DEFAULT);
  }

  /** Omits the value, which may be a secret. */
  @Override
  public String toString() {
    return "CurrentConfigEntry[source=" + source() + "]";
  }
}
