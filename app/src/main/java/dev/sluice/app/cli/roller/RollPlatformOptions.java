package dev.sluice.app.cli.roller;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.sluice.app.config.ConfigValueParser;
import dev.sluice.app.roller.config.RollConfig;
import dev.sluice.roller.platform.StepCommand;
import dev.sluice.roller.platform.SystemdUnit;
import java.util.List;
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
          "With --ssh, a shell command to run on each node's host while the node is stopped.")
  private @Nullable String whileStopped;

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
      if (Stream.of(unit, user, beforeStop, whileStopped, afterReady).anyMatch(Objects::nonNull)
          || !sshOptions.isEmpty()) {
        throw usageError(
            "--systemd-unit, --ssh-user, --ssh-option and the hook options require --ssh.");
      }
      overrideLocalRollback(root);
      return;
    }
    var commands = systemdUnit();
    var platform =
        root.at("/platform/command") instanceof ObjectNode existing ? existing : root.objectNode();
    platform.remove("restart");
    commands.status().arguments().forEach(platform.putArray("status")::add);
    commands.stop().arguments().forEach(platform.putArray("stop")::add);
    commands.start().arguments().forEach(platform.putArray("start")::add);
    platform.remove("log");
    overrideHook(platform, "beforeStop", beforeStop);
    overrideHook(platform, "whileStopped", whileStopped);
    overrideHook(platform, "afterReady", afterReady);
    overrideHook(platform, "rollback", rollback);
    root.putObject("platform").set("command", platform);
  }

  /** Selects the systemd platform in a configuration that was loaded with {@link #override}. */
  RollConfig applyTo(RollConfig config) {
    if (!ssh) {
      return config;
    }
    var commands = config.platform().findCommands().orElseThrow();
    return config.withPlatform(new RollConfig.PlatformConfig.Systemd(systemdUnit(), commands));
  }

  private void overrideLocalRollback(ObjectNode root) {
    if (rollback == null) {
      return;
    }
    if (!(root.at("/platform/command") instanceof ObjectNode platform)) {
      throw usageError(
          "--rollback-command requires --ssh or platform.command. On Kubernetes, revert the workload instead.");
    }
    platform
        .withObject("/hooks/rollback", JsonNode.OverwriteMode.ALL, false)
        .putArray("command")
        .add("sh")
        .add("-c")
        .add(rollback);
  }

  /** Without a reason, the hooks would silently skip every node that is up to date. */
  void checkHooksHaveReason(Optional<String> reason) {
    if (ssh
        && reason.isEmpty()
        && Stream.of(beforeStop, whileStopped, afterReady).anyMatch(Objects::nonNull)) {
      throw usageError(
          "--before-stop, --while-stopped and --after-ready require --reason, because hooks run only on nodes that are restarted.");
    }
  }

  private void overrideHook(ObjectNode platform, String name, @Nullable String script) {
    if (script != null) {
      var hook = platform.withObject("/hooks/" + name, JsonNode.OverwriteMode.ALL, false);
      // An invalid timeout is reported when the document is validated.
      var timeout =
          ConfigValueParser.parseDuration(hook.path("timeout").asText())
              .orElse(StepCommand.DEFAULT_HOOK_TIMEOUT);
      systemdUnit().hook(script, timeout).arguments().forEach(hook.putArray("command")::add);
    }
  }

  private SystemdUnit systemdUnit() {
    if (unit == null) {
      throw usageError("--ssh requires --systemd-unit UNIT.");
    }
    try {
      return new SystemdUnit(unit, Optional.ofNullable(user), sshOptions);
    } catch (IllegalArgumentException e) {
      throw new ParameterException(
          commandSpec.commandLine(),
          "Invalid value for --systemd-unit: " + e.getMessage() + ".",
          e);
    }
  }

  private ParameterException usageError(String message) {
    return new ParameterException(commandSpec.commandLine(), message);
  }
}
