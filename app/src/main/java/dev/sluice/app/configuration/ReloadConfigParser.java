package dev.sluice.app.configuration;

import dev.sluice.lifecycle.VirtualClusterState.Fallback;
import dev.sluice.lifecycle.reload.ReloadMode;
import dev.sluice.lifecycle.reload.ReloadPolicy;
import dev.sluice.lifecycle.reload.ReloadStrategy;

/** Parses the {@code reload} section. */
final class ReloadConfigParser {

  private ReloadConfigParser() {}

  static ReloadConfig bind(ConfigNode root) {
    var entry = root.entry("reload");
    var mode = is(entry, "mode", "atomic") ? ReloadMode.ATOMIC : ReloadMode.BEST_EFFORT;
    var strategy =
        is(entry, "strategy", "drain") ? ReloadStrategy.DRAIN : ReloadStrategy.LEAST_DISRUPTIVE;
    var onFailure = is(entry, "onFailure", "keep-new") ? Fallback.KEEP_NEW : Fallback.ROLL_BACK;
    return new ReloadConfig(
        entry.flag("watch").orElse(ReloadConfig.DEFAULT.watch()),
        new ReloadPolicy(mode, strategy, onFailure));
  }

  private static boolean is(ConfigNode entry, String key, String value) {
    return entry.text(key).filter(value::equals).isPresent();
  }
}
