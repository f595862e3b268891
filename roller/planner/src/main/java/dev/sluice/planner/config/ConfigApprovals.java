package dev.sluice.planner.config;

import java.util.Set;

/**
 * The config changes that the operator explicitly allowed. A key also stands for its synonyms.
 *
 * @param overwrite keys whose dynamic value may be replaced even though Sluice did not set it
 * @param destructive keys whose change may delete data or weaken durability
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
}
