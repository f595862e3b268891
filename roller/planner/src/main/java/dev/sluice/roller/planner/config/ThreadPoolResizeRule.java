// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.config;

import org.jspecify.annotations.Nullable;

/**
 * Models Kafka's rule that a dynamic update may at most halve or double a thread pool
 * (DynamicThreadPool.validateReconfiguration).
 *
 * <p>A starting node applies the same rule to its stored dynamic configs, relative to its
 * properties file. If one count violates it, the node ignores all dynamic configs of that scope,
 * including retention settings (DynamicBrokerConfig.updateBrokerConfig).
 */
final class ThreadPoolResizeRule {

  private ThreadPoolResizeRule() {}

  /** Returns the value closest to {@code to} that Kafka accepts; for other keys, {@code to}. */
  static String step(String key, @Nullable String from, String to) {
    if (from == null || !(key.contains(".thread") || key.equals("num.replica.fetchers"))) {
      return to;
    }
    try {
      long current = Math.max(1, Integer.parseInt(from));
      long target = Integer.parseInt(to);
      long accepted = Math.clamp(target, current / 2, current * 2);
      return accepted == target ? to : Long.toString(accepted);
    } catch (NumberFormatException _) {
      return to; // Kafka rejects the value itself.
    }
  }

  /** Returns whether a node that starts with the desired file would reject an override. */
  static boolean isRejectedAtStartup(SettingValues setting, boolean broker) {
    String key = setting.key();
    // A dedicated controller resizes no other pools (DynamicBrokerConfig.addReconfigurables).
    boolean hasPool = broker || key.equals("num.io.threads") || key.endsWith("num.network.threads");
    return hasPool
        && (isRejected(key, setting.target(), setting.brokerValue())
            || isRejected(key, setting.target(), setting.clusterValue()));
  }

  static boolean isRejected(String key, @Nullable String from, @Nullable String to) {
    return to != null && !step(key, from, to).equals(to);
  }
}
