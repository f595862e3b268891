// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.config;

import java.util.Objects;

/** A dynamic config update for one broker or the whole cluster. */
public sealed interface ConfigOperation {

  String key();

  /** Returns {@link ConfigUpdateMode#PER_BROKER} or {@link ConfigUpdateMode#CLUSTER_WIDE}. */
  ConfigUpdateMode scope();

  /** Describes the operation without revealing secrets. */
  String message();

  /**
   * Sets a value.
   *
   * @param secret whether the value must never be shown
   */
  record Set(String key, ConfigUpdateMode scope, String value, boolean secret)
      implements ConfigOperation {
    public Set {
      requireDynamic(key, scope);
      Objects.requireNonNull(value, "value");
    }

    @Override
    public String message() {
      return "set "
          + key
          + describeScope(scope)
          + " to "
          + (secret ? "[hidden]" : "'" + value + "'");
    }

    @Override
    public String toString() {
      return message();
    }
  }

  /** Deletes a dynamic value, so that the source with the next lower precedence applies. */
  record Delete(String key, ConfigUpdateMode scope) implements ConfigOperation {
    public Delete {
      requireDynamic(key, scope);
    }

    @Override
    public String message() {
      return "delete " + key + describeScope(scope);
    }

    @Override
    public String toString() {
      return message();
    }
  }

  private static void requireDynamic(String key, ConfigUpdateMode scope) {
    if (scope == ConfigUpdateMode.READ_ONLY) {
      throw new IllegalArgumentException(
          "Read-only config " + key + " cannot be updated dynamically");
    }
  }

  private static String describeScope(ConfigUpdateMode scope) {
    return scope == ConfigUpdateMode.PER_BROKER ? " for the node" : " for the cluster";
  }
}
