// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.cli.roller;

import dev.sluice.app.console.Terminal;
import java.util.List;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.Spec;

/** Parent of the {@code sluice roll} subcommands. */
@Command(
    name = "roll",
    description = {"Safely restart or reconfigure the nodes of a Kafka cluster."},
    footer = {
      "",
      "Examples:",
      "  sluice roll plan --bootstrap-server kafka-1:9092",
      "  sluice roll run --bootstrap-server kafka-1:9092 --ssh --systemd-unit kafka --reason 'OS patch'",
      "  sluice roll serve -c roll.yaml",
      "  sluice roll status -c roll.yaml"
    })
public final class RollCommand implements Runnable {

  @Spec private CommandSpec commandSpec = CommandSpec.create();

  private RollCommand() {}

  /** Creates this command with its subcommands. */
  public static CommandLine create(Terminal terminal) {
    return new CommandLine(new RollCommand())
        .addSubcommand(new RollPlanCommand(terminal))
        .addSubcommand(new RollCheckCommand(terminal))
        .addSubcommand(RollRunHelp.applyTo(new CommandLine(new RollRunCommand(terminal))))
        .addSubcommand(new RollExecCommand(terminal))
        .addSubcommand(new RollServeCommand(terminal))
        .addSubcommand(new RollStatusCommand(terminal))
        .addSubcommand(new RollUnlockCommand(terminal))
        .addSubcommand(new RollForgetCommand(terminal));
  }

  /** Returns whether the arguments select a subcommand other than {@code serve}, which logs. */
  public static boolean printsPlainOutput(ParseResult parsed) {
    List<CommandLine> commands = parsed.asCommandLineList();
    boolean isRoll =
        commands.stream().anyMatch(command -> command.getCommand() instanceof RollCommand);
    return isRoll && !(commands.getLast().getCommand() instanceof RollServeCommand);
  }

  @Override
  public void run() {
    throw new ParameterException(
        commandSpec.commandLine(),
        "Missing subcommand: plan, check, run, exec, serve, status, unlock or forget.");
  }
}
