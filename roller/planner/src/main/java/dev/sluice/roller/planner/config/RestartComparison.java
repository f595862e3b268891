// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.config;

import dev.sluice.roller.planner.config.ConfigChange.Action;
import java.util.ArrayList;
import java.util.List;

/**
 * What a node would load if it started with the properties file on its host. The comparison only
 * guards a restart, and never calls for one.
 *
 * @param edits the settings that differ from the file that the node has loaded
 * @param typeErrors describes each value that Kafka could not parse
 * @param hiddenEdits the edits that would have no effect
 * @param rejectedAtStartup see {@link ConfigDiff#rejectedAtStartup}
 * @param ignoresRetention see {@link ConfigConflict.Kind#IGNORED_RETENTION}
 */
public record RestartComparison(
    List<ConfigChange> edits,
    List<String> typeErrors,
    List<HiddenSetting> hiddenEdits,
    List<String> rejectedAtStartup,
    boolean ignoresRetention) {

  /**
   * Compares a file with the values in force. The file's ignored keys must include each {@code
   * --override}.
   */
  public static RestartComparison of(
      DesiredConfig file, LoadedConfig loaded, ConfigKeyCatalog catalog) {
    DesiredConfig comparable = file.withUnresolvableKeysIgnored(loaded.skippedKeys());
    var values = new ConfigSources(comparable, loaded.toCurrent(), catalog);
    ConfigDiff diff = ConfigDiffCalculator.forRestart(values).calculate();

    List<HiddenSetting> hiddenEdits = new ArrayList<>();
    boolean ignoresRetention = false;
    for (ConfigConflict conflict : diff.conflicts()) {
      String key = conflict.key();
      // A key that was removed from the file is no hidden edit, because the operator may have
      // removed it to let the dynamic config decide.
      boolean isInFile =
          values.desiredSetting(key) != null || values.desiredSetting(catalog.baseKey(key)) != null;
      if (conflict.kind() == ConfigConflict.Kind.IGNORED_RETENTION) {
        ignoresRetention = true;
      } else if (isInFile && values.hasRelevantOverride(key)) {
        hiddenEdits.add(HiddenSetting.of(key, values));
      }
    }
    List<ConfigChange> edits = new ArrayList<>(diff.changes());
    edits.removeIf(
        change -> change.action() != Action.RESTART && change.action() != Action.CONFLICT);
    return new RestartComparison(
        edits,
        comparable.findTypeErrors(catalog),
        hiddenEdits,
        diff.rejectedAtStartup(),
        ignoresRetention);
  }
}
