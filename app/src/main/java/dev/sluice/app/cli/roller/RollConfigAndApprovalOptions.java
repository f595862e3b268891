// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.cli.roller;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.sluice.app.console.Terminal;
import dev.sluice.app.roller.config.RollConfig;
import dev.sluice.roller.planner.config.ConfigApprovals;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Options that select the cluster and approve risky config changes. */
final class RollConfigAndApprovalOptions {

  @Mixin private final RollClusterOptions clusterOptions = new RollClusterOptions();

  @Option(
      names = "--overwrite-dynamic-config",
      split = ",",
      paramLabel = "KEY",
      description =
          "Apply the desired value of these keys even where a dynamic config that Sluice did"
              + " not set overrides it.")
  private Set<String> overwriteKeys = Set.of();

  @Option(
      names = "--allow-destructive-config",
      paramLabel = "KEY[=VALUE]",
      description =
          "Allow a change that can delete data, or weaken durability or security, such as shorter"
              + " retention. KEY=VALUE allows that value, and KEY= a removal. A bare KEY allows any"
              + " value, and is an error for serve. Repeat the option, or separate keys with commas.")
  private List<String> destructiveChanges = List.of();

  /** Loads the configuration and prints its issues. Fails the command if any is an error. */
  RollConfig loadConfig(Terminal terminal, Consumer<ObjectNode> overrides) {
    return clusterOptions.loadConfig(terminal, overrides).withConfigApprovals(approvals());
  }

  ConfigApprovals approvals() {
    return ConfigApprovals.parse(overwriteKeys, destructiveChanges);
  }
}
