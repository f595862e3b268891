// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner;

import dev.sluice.roller.planner.config.CurrentConfigEntry;
import dev.sluice.roller.planner.config.DesiredConfig;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/** Creates the inputs of a config comparison. */
final class TestConfigs {

  private TestConfigs() {}

  /** Returns an entry that has a value from a single source. */
  static CurrentConfigEntry entry(String value, CurrentConfigEntry.Source source) {
    return new CurrentConfigEntry(value, Map.of(source, value), false);
  }

  static DesiredConfig desired(Map<String, String> values) {
    return new DesiredConfig(new TreeMap<>(values), Set.of(), Optional.empty());
  }
}
