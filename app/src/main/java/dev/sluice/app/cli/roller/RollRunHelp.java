// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.cli.roller;

import dev.sluice.app.console.GroupedOptionsRenderer;
import dev.sluice.app.console.GroupedOptionsRenderer.Group;
import java.util.List;
import picocli.CommandLine;
import picocli.CommandLine.Model.UsageMessageSpec;

/** The layout of {@code sluice roll run --help}. Add each new option to one of the groups. */
final class RollRunHelp {

  private static final List<Group> GROUPS =
      List.of(
          Group.of("A first roll", "--bootstrap-server", "--ssh", "--systemd-unit", "--reason"),
          Group.of(
              "Connecting",
              "--command-config",
              "--config",
              "--bootstrap-controller",
              "--controller-command-config",
              "--controller-systemd-unit",
              "--ssh-user",
              "--ssh-option"),
          Group.of(
              "Scope and pace",
              "--dry-run",
              "--yes",
              "--node",
              "--max-parallel",
              "--min-ready-time",
              "--until"),
          Group.of(
              "Hooks and reboots",
              "--only-if",
              "--before-stop",
              "--while-stopped",
              "--reboot",
              "--after-ready"),
          Group.of(
              "Verification and rollback",
              "--canary",
              "--canary-topic",
              "--soak",
              "--verify-command",
              "--expect-version",
              "--ignore-listener",
              "--ephemeral-storage",
              "--rollback-command"),
          Group.of(
              "Safety rules",
              "--forbid-outages",
              "--allow-destructive-config",
              "--overwrite-dynamic-config",
              "--no-lock"),
          Group.of("Resuming", "--resume", "--no-resume", "--waive", "--state-dir"),
          Group.of(
              "Output and monitoring",
              "--verbose",
              "--output",
              "--management-port",
              "--token-file",
              "--metrics-file"));

  private RollRunHelp() {}

  /** Returns the command with a short synopsis and grouped options. */
  static CommandLine applyTo(CommandLine command) {
    command
        .getCommandSpec()
        .usageMessage()
        .customSynopsis(
            "sluice roll run --bootstrap-server=HOST:PORT --ssh --systemd-unit=UNIT [OPTION...]",
            "   or: sluice roll run --config=FILE [OPTION...]");
    command
        .getHelpSectionMap()
        .put(UsageMessageSpec.SECTION_KEY_OPTION_LIST, new GroupedOptionsRenderer(GROUPS));
    return command;
  }
}
