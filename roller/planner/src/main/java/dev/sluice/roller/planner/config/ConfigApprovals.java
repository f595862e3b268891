// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.config;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * The config changes that the operator explicitly allowed. A key also stands for its synonyms.
 *
 * @param overwrite keys whose dynamic value may be replaced even though Sluice did not set it
 * @param destructive keys that may change to any value, even if that deletes data, or weakens
 *     durability or security
 * @param destructiveValues the values that may be applied despite that risk
 */
public record ConfigApprovals(
    Set<String> overwrite, Set<String> destructive, List<DestructiveValue> destructiveValues) {

  public static final ConfigApprovals NONE = new ConfigApprovals(Set.of(), Set.of());

  /** A value may contain commas, so only a comma before another {@code some.key=} ends it. */
  private static final Pattern END_OF_VALUE = Pattern.compile(",\\s*(?=[\\w-]+(\\.[\\w-]+)+=)");

  /** Kafka's defaults for the settings that {@link #findUnapproved} compares (ServerLogConfigs). */
  private static final Map<String, String> RETENTION_DEFAULTS =
      Map.of("log.retention.ms", "604800000", "log.cleanup.policy", "delete");

  public ConfigApprovals {
    overwrite = Set.copyOf(overwrite);
    destructive = Set.copyOf(destructive);
    destructiveValues = List.copyOf(destructiveValues);
  }

  public ConfigApprovals(Set<String> overwrite, Set<String> destructive) {
    this(overwrite, destructive, List.of());
  }

  /**
   * Parses the arguments of {@code --allow-destructive-config}. Each is a comma-separated list,
   * with any bare keys first and then any {@code KEY=VALUE} pairs.
   */
  public static ConfigApprovals parse(Set<String> overwrite, List<String> arguments) {
    Set<String> keys = new HashSet<>();
    List<DestructiveValue> values = new ArrayList<>();
    for (String argument : arguments) {
      for (String item : END_OF_VALUE.split(argument, -1)) {
        String[] pair = item.split("=", 2);
        if (pair.length == 2) {
          // The value may be a secret, and nothing needs to print it.
          values.add(new DestructiveValue(pair[0].strip(), pair[1].strip(), /* secret= */ true));
        } else {
          List.of(item.split(",", -1)).forEach(key -> keys.add(key.strip()));
        }
      }
    }
    keys.remove("");
    return new ConfigApprovals(overwrite, keys, values);
  }

  boolean allowsOverwrite(String key) {
    return ConfigSynonyms.of(key).stream().anyMatch(overwrite::contains);
  }

  public boolean allows(DestructiveValue change) {
    return allowsAnyValue(change.key()) || approvedValues(change.key()).contains(normalize(change));
  }

  /** Like {@link #allows}, for a key that a node has set, but whose value Kafka withholds. */
  public boolean allowsHiddenValue(String key) {
    return allowsAnyValue(key) || approvedValues(key).stream().anyMatch(value -> !value.isEmpty());
  }

  private boolean allowsAnyValue(String key) {
    return ConfigSynonyms.of(ConfigSynonyms.primary(key)).stream().anyMatch(destructive::contains);
  }

  private List<String> approvedValues(String key) {
    List<String> values = new ArrayList<>();
    for (DestructiveValue approved : destructiveValues) {
      if (ConfigSynonyms.primary(approved.key()).equals(ConfigSynonyms.primary(key))) {
        values.add(normalize(approved));
      }
    }
    return values;
  }

  private static String normalize(DestructiveValue change) {
    String value = change.value().strip();
    if (value.isEmpty()) {
      return value;
    }
    return ConfigSynonyms.toPrimaryUnit(change.key(), value).replaceAll("\\s*,\\s*", ",");
  }

  /**
   * Compares the values that a node reported before and after a restart.
   *
   * @return the first change that can delete data and is not approved, as a phrase with its remedy
   */
  public Optional<String> findUnapproved(Map<String, String> before, Map<String, String> after) {
    if (after.isEmpty()) {
      return Optional.empty();
    }
    for (String key : before.keySet().stream().map(ConfigSynonyms::primary).sorted().toList()) {
      String from = effectiveValue(key, before);
      String to = effectiveValue(key, after);
      if (from.equals(to) || !DestructiveConfigs.isDestructive(key, from, to)) {
        continue;
      }
      var change = new DestructiveValue(key, to, /* secret= */ false);
      // After a removal, the node reports the default.
      var removal = new DestructiveValue(key, "", /* secret= */ false);
      boolean approvedAsRemoval = to.equals(RETENTION_DEFAULTS.get(key)) && allows(removal);
      if (!allows(change) && !approvedAsRemoval) {
        return Optional.of(
            "%s changed from %s to %s, which can delete records and may already have. If you intend that, pass %s"
                .formatted(key, from, to, DestructiveValue.option(List.of(change))));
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
