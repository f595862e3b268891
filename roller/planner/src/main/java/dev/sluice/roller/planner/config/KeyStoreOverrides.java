// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.config;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * Finds the overrides of a listener's keystore or truststore that do not fit an edited file.
 *
 * <p>Kafka merges dynamic values into the file one key at a time
 * (DynamicBrokerConfig.overrideProps). It would therefore open an overridden keystore with the
 * file's next password, or the file's next keystore with an overridden password.
 */
final class KeyStoreOverrides {

  /** The settings that Kafka reads together to open one store (DefaultSslEngineFactory). */
  private static final List<List<String>> STORES =
      List.of(
          List.of(
              "ssl.keystore.location",
              "ssl.keystore.type",
              "ssl.keystore.password",
              "ssl.key.password",
              "ssl.keystore.key",
              "ssl.keystore.certificate.chain"),
          List.of(
              "ssl.truststore.location",
              "ssl.truststore.type",
              "ssl.truststore.password",
              "ssl.truststore.certificates"));

  private KeyStoreOverrides() {}

  /**
   * Returns all overrides of each store that has a conflict or an edited setting. Kafka accepts
   * their removal only together, because it opens the store to validate each change
   * (SslFactory.validateReconfiguration).
   *
   * @param restartKeys the keys of the file that may have been edited
   * @param conflictKeys the overrides that are already known to hide an edit
   */
  static Set<String> findConflicts(
      ConfigSources values, Collection<String> restartKeys, Collection<String> conflictKeys) {
    Set<String> conflicts = new TreeSet<>();
    for (String override : values.actual().entries().keySet()) {
      if (!values.hasOverride(override)) {
        continue;
      }
      for (String key : settingsOfSameStore(values, override)) {
        String keyInFile = values.inDesiredFile(key) != null ? key : values.catalog().baseKey(key);
        boolean edited = restartKeys.contains(key) || restartKeys.contains(keyInFile);
        if (conflictKeys.contains(key) || (edited && !values.hasOverride(key))) {
          conflicts.add(override);
        }
      }
    }
    return conflicts;
  }

  /**
   * Returns the settings with the key's listener prefix, or none if the key belongs to no store.
   */
  static List<String> settingsOfSameStore(ConfigSources values, String key) {
    String setting = values.catalog().baseKey(key);
    String listenerPrefix = key.substring(0, key.length() - setting.length());
    List<String> keys = new ArrayList<>();
    for (List<String> store : STORES) {
      if (store.contains(setting)) {
        store.forEach(member -> keys.add(listenerPrefix + member));
      }
    }
    return keys;
  }
}
