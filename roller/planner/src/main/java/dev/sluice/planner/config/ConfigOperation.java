package dev.sluice.planner.config;

import java.util.Objects;

/** One change of a running server's configuration, or of its cluster's. */
public sealed interface ConfigOperation {

  String key();

  /**
   * {@link ConfigUpdateMode#PER_BROKER}: at this broker; {@link ConfigUpdateMode#CLUSTER_WIDE}: for
   * the cluster.
   */
  ConfigUpdateMode scope();

  /** What it does, in words that never contain a secret. */
  String sentence();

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
    public String sentence() {
      return "set " + key + where(scope) + " to " + (secret ? "a secret" : "'" + value + "'");
    }

    @Override
    public String toString() {
      return sentence();
    }
  }

  /** Takes a dynamic value away, so that the next weaker one shows. */
  record Delete(String key, ConfigUpdateMode scope) implements ConfigOperation {
    public Delete {
      requireDynamic(key, scope);
    }

    @Override
    public String sentence() {
      return "delete " + key + where(scope);
    }

    @Override
    public String toString() {
      return sentence();
    }
  }

  private static void requireDynamic(String key, ConfigUpdateMode scope) {
    if (scope == ConfigUpdateMode.READ_ONLY) {
      throw new IllegalArgumentException(
          "expected a scope in which " + key + " can change while running, found READ_ONLY");
    }
  }

  private static String where(ConfigUpdateMode scope) {
    return scope == ConfigUpdateMode.PER_BROKER ? " at the broker" : " for the cluster";
  }
}
