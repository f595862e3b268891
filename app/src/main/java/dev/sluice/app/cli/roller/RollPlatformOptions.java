package dev.sluice.app.cli.roller;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.sluice.roller.platform.SshSystemdCommands;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;
import picocli.CommandLine.Spec.Target;

/** Options that configure the command platform for systemd units that are reached over SSH. */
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

  /**
   * Replaces a document's platform, but keeps a command platform's timeouts and revision command.
   */
  void override(ObjectNode root) {
    if (!ssh) {
      if (unit != null || user != null || !sshOptions.isEmpty()) {
        throw usageError("--systemd-unit, --ssh-user and --ssh-option require --ssh.");
      }
      return;
    }
    var commands = sshCommands();
    var platform =
        root.at("/platform/command") instanceof ObjectNode existing ? existing : root.objectNode();
    platform.remove("restart");
    commands.status().arguments().forEach(platform.putArray("status")::add);
    commands.stop().arguments().forEach(platform.putArray("stop")::add);
    commands.start().arguments().forEach(platform.putArray("start")::add);
    commands.log().arguments().forEach(platform.putArray("log")::add);
    root.putObject("platform").set("command", platform);
  }

  private SshSystemdCommands sshCommands() {
    if (unit == null) {
      throw usageError("--ssh requires --systemd-unit UNIT.");
    }
    try {
      return new SshSystemdCommands(unit, Optional.ofNullable(user), sshOptions);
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
