// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.config;

import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * The config changes that the operator explicitly allowed. A key also stands for its synonyms.
 *
 * @param overwrite keys whose dynamic value may be replaced even though Sluice did not set it
 * @param destructive keys whose change may delete data, or weaken durability or security
 */
public record ConfigApprovals(Set<String> overwrite, Set<String> destructive) {

  public static final ConfigApprovals NONE = new ConfigApprovals(Set.of(), Set.of());

  public ConfigApprovals {
    overwrite = Set.copyOf(overwrite);
    destructive = Set.copyOf(destructive);
  }

  boolean allowsOverwrite(String key) {
    return ConfigSynonyms.of(key).stream().anyMatch(overwrite::contains);
  }

  public boolean allowsDestructive(String key) {
    return ConfigSynonyms.of(key).stream().anyMatch(destructive::contains);
  }

  /**
   * Compares the values that a node reported before and after a restart.
   *
   * @return the first change that can delete data and is not approved, as a phrase with its remedy
   */
  public Optional<String> findUnapproved(Map<String, String> before, Map<String, String> after) {
    for (String key : before.keySet().stream().map(ConfigSynonyms::primary).sorted().toList()) {
      String from = effectiveValue(key, before);
      String to = effectiveValue(key, after);
      if (!after.isEmpty()
          && !from.equals(to)
          && DestructiveConfigs.isDestructive(key, from, to)
          && !allowsDestructive(key)) {
        return Optional.of(
            "%s changed from %s to %s, which can delete records and may already have. If you intend that, pass --allow-destructive-config %s"
                .formatted(key, from, to, key));
      }
    }
    return Optional.empty();
  }

  private static String effectiveValue(String key, Map<String, String> values) {
    for (String name : ConfigSynonyms.of(key)) {
      String value = values.get(name);
      if (value != null) {
        return ConfigSynonyms.toPrimaryUnit(name, value);
      }
    }
    return "unset";
  }
}
