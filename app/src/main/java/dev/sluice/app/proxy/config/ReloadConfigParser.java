package dev.sluice.app.proxy.config;

import dev.sluice.app.config.ConfigTreeNode;

/** Parses the {@code reload} section. */
final class ReloadConfigParser {

  private ReloadConfigParser() {}

  static ReloadConfig parse(ConfigTreeNode root) {
    var section = root.child("reload");
    return new ReloadConfig(section.getBoolean("watch").orElse(ReloadConfig.DEFAULT.watch()));
  }
}
