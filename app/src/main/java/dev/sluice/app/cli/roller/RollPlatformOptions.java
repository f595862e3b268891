// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.cli.roller;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.sluice.app.roller.config.RollConfig;
import dev.sluice.app.roller.config.RollConfig.PlatformConfig;
import dev.sluice.roller.planner.change.MaintenanceStep;
import dev.sluice.roller.runtime.platform.CommandPlatform.Commands;
import dev.sluice.roller.runtime.platform.CommandTemplate;
import dev.sluice.roller.runtime.platform.StepCommand;
import dev.sluice.roller.runtime.platform.SystemdUnit;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;
import picocli.CommandLine.Spec.Target;

/** Options that configure the platform for systemd units that are reached over SSH. */
final class RollPlatformOptions {

  /** As long as a hook may take by default, because the command may wait for a package manager. */
  private static final Duration ONLY_IF_TIMEOUT = Duration.ofMinutes(30);

  @Spec(Target.MIXEE)
  private CommandSpec commandSpec = CommandSpec.create();

  @Option(
      names = "--ssh",
      description =
          "Stop and start each node with ssh and systemctl. Uses sudo unless the remote user is root.")
  private boolean ssh;

  @Option(
      names = "--systemd-unit",
      paramLabel = "UNIT",
      description = "Kafka's systemd unit, for --ssh. {id} is replaced with the node ID.")
  private @Nullable String unit;

  @Option(
      names = "--controller-systemd-unit",
      paramLabel = "UNIT",
      description = "The systemd unit of dedicated controllers. Default: --systemd-unit.")
  private @Nullable String controllerUnit;

  @Option(
      names = "--ssh-user",
      paramLabel = "USER",
      description = "Remote user. Default: the one in your SSH configuration.")
  private @Nullable String user;

  @Option(
      names = "--ssh-option",
      paramLabel = "KEY=VALUE",
      description = "Option for 'ssh -o', such as Port=2222. Can be repeated.")
  private List<String> sshOptions = List.of();

  @Option(
      names = "--before-stop",
      paramLabel = "COMMAND",
      description =
          "With --ssh, a shell command to run on each node's host before the node is stopped.")
  private @Nullable String beforeStop;

  @Option(
      names = "--while-stopped",
      paramLabel = "COMMAND",
      description =
          "With --ssh, a shell command to run once on each host while all of its nodes are stopped. --node and --max-parallel then select and count hosts.")
  private @Nullable String whileStopped;

  @Option(
      names = "--reboot",
      description =
          "Reboot each host once, after stopping all of its nodes and running --while-stopped. --node and --max-parallel then select and count hosts.")
  private boolean reboot;

  @Option(
      names = "--only-if",
      paramLabel = "COMMAND",
      description =
          "A shell command that runs once for each host when a roll begins: with --ssh on that host, otherwise on this machine. Status 0 selects the host's nodes, 99 leaves them alone, and any other result refuses the roll. 'plan' runs it too.")
  private @Nullable String onlyIf;

  @Option(
      names = "--after-ready",
      paramLabel = "COMMAND",
      description =
          "With --ssh, a shell command to run on each node's host once the node is ready again.")
  private @Nullable String afterReady;

  @Option(
      names = "--rollback-command",
      paramLabel = "COMMAND",
      description =
          "A shell command that undoes the change on a node that fails verification, before Sluice restarts it. With --ssh it runs on the node's host, otherwise on this machine.")
  private @Nullable String rollback;

  /**
   * Replaces a document's platform, but keeps a command platform's hooks, timeouts and revision
   * command.
   */
  void override(ObjectNode root) {
    if (!ssh) {
      if (Stream.of(unit, controllerUnit, user, beforeStop, whileStopped, afterReady)
              .anyMatch(Objects::nonNull)
          || !sshOptions.isEmpty()) {
        throw usageError(
            "--systemd-unit, --controller-systemd-unit, --ssh-user, --ssh-option and the hook options require --ssh.");
      }
      overrideLocalRollback(root);
      return;
    }
    var _ = systemdUnit(); // Reports a wrong option ahead of any error in the file.
    var platform =
        root.at("/platform/command") instanceof ObjectNode existing ? existing : root.objectNode();
    platform.remove(List.of("restart", "log"));
    // These stand-ins only satisfy the schema. applyTo replaces them with the ssh commands, which
    // differ for brokers and controllers, and so have no form in the configuration file.
    for (String command : List.of("status", "stop", "start")) {
      platform.putArray(command).add(command).add("{id}");
    }
    overrideHook(platform, "beforeStop", beforeStop);
    overrideHook(platform, "whileStopped", whileStopped);
    overrideHook(platform, "afterReady", afterReady);
    overrideHook(platform, "rollback", rollback);
    root.putObject("platform").set("command", platform);
  }

  /**
   * Applies {@code --ssh} and {@code --reboot} to a configuration that was loaded with {@link
   * #override}.
   */
  RollConfig applyTo(RollConfig config) {
    if (!ssh && !reboot) {
      return config;
    }
    if (!(config.platform() instanceof PlatformConfig.Command(var loaded, var ownReboot))
        || (!ssh && ownReboot.isEmpty())) {
      throw usageError(
          "--reboot requires --ssh, or platform.command.reboot in the configuration file.");
    }
    if (!ssh) {
      return config.withPlatform(
          new PlatformConfig.Command(loaded.withReboot(ownReboot.get()), ownReboot));
    }
    Commands commands = overSsh(loaded);
    if (reboot) {
      commands = commands.withReboot(ownReboot.orElseGet(systemdUnit()::reboot));
    }
    return config.withPlatform(new PlatformConfig.Systemd(systemdUnit(), commands));
  }

  Optional<StepCommand> onlyIf() {
    if (onlyIf == null) {
      return Optional.empty();
    }
    if (onlyIf.isBlank()) {
      throw usageError("--only-if needs a command.");
    }
    CommandTemplate command =
        ssh
            ? systemdUnit().condition(onlyIf, ONLY_IF_TIMEOUT)
            : new CommandTemplate(List.of("sh", "-c", onlyIf));
    return Optional.of(new StepCommand(command, ONLY_IF_TIMEOUT));
  }

  /** Moves the commands that the options define to the nodes' hosts. */
  private Commands overSsh(Commands loaded) {
    SystemdUnit units = systemdUnit();
    Map<MaintenanceStep, StepCommand> hooks = new HashMap<>(loaded.optionalSteps());
    moveToHost(hooks, MaintenanceStep.BEFORE_STOP, beforeStop);
    moveToHost(hooks, MaintenanceStep.WHILE_STOPPED, whileStopped);
    moveToHost(hooks, MaintenanceStep.AFTER_READY, afterReady);
    moveToHost(hooks, MaintenanceStep.ROLLBACK, rollback);
    return new Commands(
        Optional.of(units.stop()),
        reboot ? units.startAfterBoot() : units.start(),
        units.status(),
        loaded.revision(),
        Optional.empty(),
        loaded.statusTimeout(),
        loaded.restartTimeout(),
        hooks);
  }

  private void moveToHost(
      Map<MaintenanceStep, StepCommand> hooks, MaintenanceStep step, @Nullable String script) {
    if (script != null) {
      Duration timeout = Objects.requireNonNull(hooks.get(step)).timeout();
      hooks.put(step, new StepCommand(systemdUnit().hook(script, timeout), timeout));
    }
  }

  private void overrideLocalRollback(ObjectNode root) {
    if (rollback == null) {
      return;
    }
    if (!(root.at("/platform/command") instanceof ObjectNode platform)) {
      throw usageError(
          "--rollback-command requires --ssh or platform.command. On Kubernetes, revert the workload instead.");
    }
    overrideHook(platform, "rollback", rollback);
  }

  /** Without a reason, the hooks and reboots would silently skip every node that is up to date. */
  void checkHooksHaveReason(Optional<String> reason) {
    if (onlyIf != null && reason.isEmpty()) {
      throw usageError("--only-if requires --reason, such as --reason 'OS patch'.");
    }
    if (reboot && reason.isEmpty()) {
      throw usageError("--reboot requires --reason, such as --reason 'OS patch'.");
    }
    if (ssh
        && reason.isEmpty()
        && Stream.of(beforeStop, whileStopped, afterReady).anyMatch(Objects::nonNull)) {
      throw usageError(
          "--before-stop, --while-stopped and --after-ready require --reason, because hooks run only on nodes that are restarted.");
    }
  }

  private static void overrideHook(ObjectNode platform, String name, @Nullable String script) {
    if (script != null) {
      ObjectNode hook = platform.withObject("/hooks/" + name, JsonNode.OverwriteMode.ALL, false);
      hook.putArray("command").add("sh").add("-c").add(script);
    }
  }

  private SystemdUnit systemdUnit() {
    if (unit == null) {
      throw usageError("--ssh requires --systemd-unit UNIT.");
    }
    String controllers = Objects.requireNonNullElse(controllerUnit, unit);
    checkUnitName("--systemd-unit", unit);
    checkUnitName("--controller-systemd-unit", controllers);
    return new SystemdUnit(unit, controllers, Optional.ofNullable(user), sshOptions);
  }

  private void checkUnitName(String option, String name) {
    try {
      SystemdUnit.checkName(name);
    } catch (IllegalArgumentException e) {
      throw new ParameterException(
          commandSpec.commandLine(),
          "Invalid value for " + option + ": " + e.getMessage() + ".",
          e);
    }
  }

  private ParameterException usageError(String message) {
    return new ParameterException(commandSpec.commandLine(), message);
  }
}
