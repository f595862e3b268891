// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.cli.roller;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.condition.OS.LINUX;

import dev.sluice.app.config.ConfigSchema;
import dev.sluice.app.roller.config.RollConfig;
import dev.sluice.app.roller.config.RollConfigLoader;
import dev.sluice.roller.planner.change.MaintenanceStep;
import dev.sluice.roller.planner.snapshot.NodeRole;
import dev.sluice.roller.runtime.model.RollNode;
import dev.sluice.roller.runtime.platform.CommandPlatform.Commands;
import dev.sluice.roller.runtime.platform.CommandTemplate;
import dev.sluice.roller.runtime.platform.StepCommand;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;

class RollPlatformOptionsTest {
  private static final RollNode BROKER =
      new RollNode(1, Set.of(NodeRole.BROKER), Optional.of("kafka-1:9092"));
  private static final RollNode CONTROLLER =
      new RollNode(101, Set.of(NodeRole.CONTROLLER), Optional.of("kafka-1:9093"));

  private static final String OWN_COMMANDS =
      "platform: { command: { status: [a], stop: [b], start: [c], %s } }";

  private static final class Options {
    @Mixin final RollPlatformOptions platform = new RollPlatformOptions();
  }

  /** Runs the part of the command that ssh sends to the host. */
  @Test
  @EnabledOnOs(LINUX)
  void shouldEndHookAndItsChildrenOnHostAfterConfiguredTimeout(@TempDir Path home)
      throws Exception {
    Commands commands =
        load(
            OWN_COMMANDS.formatted("hooks: { whileStopped: { timeout: 100ms } }"),
            "--ssh",
            "--systemd-unit=kafka",
            "--while-stopped=trap '' TERM; sleep 600 & wait");
    StepCommand hook =
        Objects.requireNonNull(commands.optionalSteps().get(MaintenanceStep.WHILE_STOPPED));

    // cat exits when no process of the hook holds the pipe any longer.
    var builder = new ProcessBuilder("sh", "-c", lastArgument(hook.template(), BROKER) + " | cat");
    builder.environment().put("HOME", home.toString());
    var remote = builder.start();
    try {
      assertThat(remote.waitFor(Duration.ofMinutes(1))).as("the hook has ended").isTrue();
      assertThat(home).isDirectoryContaining("glob:**.lock");
    } finally {
      remote.descendants().forEach(ProcessHandle::destroyForcibly);
    }
  }

  @Test
  void shouldUseControllersUnitOnlyForDedicatedControllers() {
    var combined =
        new RollNode(2, Set.of(NodeRole.BROKER, NodeRole.CONTROLLER), Optional.of("kafka-2:9092"));

    Commands commands =
        load("", "--ssh", "--systemd-unit=kafka", "--controller-systemd-unit=kraft");

    assertThat(lastArgument(commands.start(), BROKER)).endsWith(" kafka");
    assertThat(lastArgument(commands.start(), combined)).endsWith(" kafka");
    assertThat(lastArgument(commands.start(), CONTROLLER)).endsWith(" kraft");
  }

  @Test
  void shouldUseOwnRebootCommandOnlyWithOption() {
    String withReboot = OWN_COMMANDS.formatted("reboot: [power-cycle]");

    assertThat(load(withReboot).optionalSteps()).isEmpty();
    assertThat(load(withReboot, "--reboot").optionalSteps())
        .containsOnlyKeys(MaintenanceStep.REBOOT);
    assertThatThrownBy(() -> load(OWN_COMMANDS.formatted("log: [d]"), "--reboot"))
        .hasMessageContaining("platform.command.reboot");
  }

  private static String lastArgument(CommandTemplate command, RollNode node) {
    return command.expand(node, Map.of()).getLast();
  }

  private static Commands load(String yaml, String... arguments) {
    var options = new Options();
    new CommandLine(options).parseArgs(arguments);
    var loader =
        new RollConfigLoader(
            ConfigSchema.loadRoll(), _ -> Optional.empty(), options.platform::override);
    var result = loader.load("kafka: { bootstrapServers: 'kafka-1:9092' }\n" + yaml, Path.of(""));
    RollConfig config = ((RollConfigLoader.Result.Accepted) result).config();
    return options.platform.applyTo(config).platform().findCommands().orElseThrow();
  }
}
