// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.config;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The broker config definitions of one Kafka release.
 *
 * @param keys the definitions by config name
 * @param bundledNames the config names of the bundled release, which a node may be upgraded to
 */
public record ConfigKeyCatalog(SortedMap<String, ConfigKeyInfo> keys, Set<String> bundledNames) {

  /**
   * Kafka's own authorizer reads these (StandardAuthorizer.configure), but the broker does not
   * define them.
   */
  private static final Set<String> AUTHORIZER_KEYS =
      Set.of("super.users", "allow.everyone.if.no.acl.found");

  /**
   * Kafka passes the keys with these prefixes to config providers and tiered storage plugins
   * (KIP-421, KIP-405).
   */
  private static final List<String> PLUGIN_PREFIXES =
      List.of("config.providers.", "rsm.config.", "rlmm.config.");

  private static final String LISTENER_PREFIX = "listener.name.";
  private static final String NO_DEFAULT = "-";

  public ConfigKeyCatalog {
    keys = Collections.unmodifiableSortedMap(new TreeMap<>(keys));
    bundledNames = Set.copyOf(bundledNames);
  }

  public static ConfigKeyCatalog of(Map<String, ConfigKeyInfo> keys) {
    return new ConfigKeyCatalog(new TreeMap<>(keys), keys.keySet());
  }

  /**
   * Parses a catalog with one config per line. The tab-separated columns are name, type, and
   * default or {@code -}. Lines that start with {@code #} are comments.
   *
   * @throws IllegalArgumentException if a line is malformed
   */
  public static ConfigKeyCatalog parse(List<String> lines) {
    SortedMap<String, ConfigKeyInfo> keys = new TreeMap<>();
    for (String line : lines) {
      if (line.isBlank() || line.startsWith("#")) {
        continue;
      }
      String[] columns = line.split("\t", -1);
      if (columns.length != 3) {
        throw new IllegalArgumentException(
            "Catalog line must have three tab-separated columns (key, type, default): '"
                + line
                + "'");
      }
      keys.put(
          columns[0],
          new ConfigKeyInfo(
              ConfigKeyInfo.ValueType.valueOf(columns[1]),
              columns[2].equals(NO_DEFAULT) ? null : columns[2]));
    }
    return of(keys);
  }

  /**
   * Returns the catalog of the Kafka version that a node runs. A node reports every config that it
   * defines, with its default, and reports all others as sensitive
   * (ConfigHelper.createBrokerConfigEntry).
   */
  public ConfigKeyCatalog adaptTo(CurrentConfig node) {
    if (!node.described()) {
      return this;
    }
    SortedMap<String, ConfigKeyInfo> adapted = new TreeMap<>();
    var unlisted = new ConfigKeyInfo(ConfigKeyInfo.ValueType.TEXT, null);
    for (var entry : node.entries().entrySet()) {
      String key = entry.getKey();
      CurrentConfigEntry reported = entry.getValue();
      if (!reported.sensitive() && !key.startsWith(LISTENER_PREFIX)) {
        String defaultValue = reported.bySource().get(CurrentConfigEntry.Source.DEFAULT);
        adapted.put(key, keys.getOrDefault(key, unlisted).withDefault(defaultValue));
      }
    }
    return new ConfigKeyCatalog(adapted, bundledNames);
  }

  /** Returns whether Kafka reads a key or passes it on. A plugin may read any other key, too. */
  boolean isKnown(String key) {
    return find(key).isPresent()
        || bundledNames.contains(baseKey(key, bundledNames))
        || AUTHORIZER_KEYS.contains(key)
        || PLUGIN_PREFIXES.stream().anyMatch(key::startsWith);
  }

  /** Returns whether a config is a password or, like a plugin's config, of unknown type. */
  public boolean mayBeSecret(String key) {
    return find(key).map(info -> info.valueType() == ConfigKeyInfo.ValueType.SECRET).orElse(true);
  }

  /** Returns the definition of a config, ignoring a listener prefix. */
  Optional<ConfigKeyInfo> find(String key) {
    return Optional.ofNullable(keys.get(baseKey(key)));
  }

  /**
   * Returns whether two values of a config are equivalent. Values of unknown configs are compared
   * as strings.
   */
  public boolean isEquivalent(String key, String left, String right) {
    return find(key)
        .map(keyInfo -> keyInfo.valueType().isEquivalent(left, right))
        .orElseGet(() -> left.strip().equals(right.strip()));
  }

  /** Strips a prefix such as {@code listener.name.internal.scram-sha-512.} from a known key. */
  String baseKey(String key) {
    return baseKey(key, keys.keySet());
  }

  private static String baseKey(String key, Set<String> names) {
    if (key.startsWith(LISTENER_PREFIX)) {
      for (int dot = key.indexOf('.', LISTENER_PREFIX.length());
          dot >= 0;
          dot = key.indexOf('.', dot + 1)) {
        if (names.contains(key.substring(dot + 1))) {
          return key.substring(dot + 1);
        }
      }
    }
    return key;
  }
}
