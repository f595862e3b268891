package dev.sluice.app.cli.switchover;

import dev.sluice.app.console.Terminal;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** Parent of the {@code sluice switchover} subcommands. */
@Command(
    name = "switchover",
    description =
        "Move a virtual cluster to another Kafka cluster while its applications keep running and keep their offsets.",
    footer = {
      "",
      "Examples:",
      "  sluice switchover plan -c switchover.yaml",
      "  sluice switchover run -c switchover.yaml",
      "  sluice switchover finish -c switchover.yaml"
    })
public final class SwitchoverCommand implements Runnable {

  @Spec private CommandSpec commandSpec = CommandSpec.create();

  private SwitchoverCommand() {}

  /** Creates this command with its subcommands. */
  public static CommandLine create(Terminal terminal) {
    return new CommandLine(new SwitchoverCommand())
        .addSubcommand(new SwitchoverPlanCommand(terminal))
        .addSubcommand(new SwitchoverRunCommand(terminal))
        .addSubcommand(new SwitchoverFinishCommand(terminal))
        .addSubcommand(new SwitchoverStatusCommand(terminal))
        .addSubcommand(new SwitchoverAbortCommand(terminal))
        .addSubcommand(new SwitchoverCancelCommand(terminal))
        .addSubcommand(new SwitchoverPrepareCommand(terminal))
        .addSubcommand(new SwitchoverRecopyCommand(terminal));
  }

  @Override
  public void run() {
    throw new ParameterException(
        commandSpec.commandLine(),
        "Missing subcommand: plan, run, finish, status, abort, cancel, prepare or recopy.");
  }
}
