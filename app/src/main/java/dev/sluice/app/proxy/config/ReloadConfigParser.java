package dev.sluice.app.proxy.config;

import dev.sluice.app.config.ConfigTreeNode;
import dev.sluice.lifecycle.VirtualClusterState.Fallback;
import dev.sluice.lifecycle.reload.ReloadMode;
import dev.sluice.lifecycle.reload.ReloadPolicy;
import dev.sluice.lifecycle.reload.ReloadStrategy;

/** Parses the {@code reload} section. */
final class ReloadConfigParser {

  private ReloadConfigParser() {}

  static ReloadConfig parse(ConfigTreeNode root) {
    var section = root.child("reload");
    var mode = hasValue(section, "mode", "atomic") ? ReloadMode.ATOMIC : ReloadMode.BEST_EFFORT;
    var strategy =
        hasValue(section, "strategy", "drain")
            ? ReloadStrategy.DRAIN
            : ReloadStrategy.LEAST_DISRUPTIVE;
    var onFailure =
        hasValue(section, "onFailure", "keep-new") ? Fallback.KEEP_NEW : Fallback.ROLL_BACK;
    return new ReloadConfig(
        section.getBoolean("watch").orElse(ReloadConfig.DEFAULT.watch()),
        new ReloadPolicy(mode, strategy, onFailure));
  }

  private static boolean hasValue(ConfigTreeNode section, String key, String value) {
    return section.getString(key).filter(value::equals).isPresent();
  }
}
