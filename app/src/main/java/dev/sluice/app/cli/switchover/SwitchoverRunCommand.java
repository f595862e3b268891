package dev.sluice.app.cli.switchover;

import dev.sluice.app.console.ExitStatus;
import dev.sluice.app.console.Terminal;
import dev.sluice.switchover.command.cutover.Cutover;
import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Implements {@code sluice switchover run}. */
@Command(
    name = "run",
    description = {
      "Prepare the target, start the mirror, wait for the copy and compare the logs. Then pause the clients, fence the source and move every instance to the target.",
      "It can be interrupted and run again; the mirror keeps copying. During the pause, SIGINT or SIGTERM aborts the attempt unless it is committed.",
      "Exit status: 0 if every instance serves the target, 3 if the switchover was refused or cleanly aborted, and otherwise 1."
    },
    footer = {"", "Examples:", "  sluice switchover run -c switchover.yaml"})
final class SwitchoverRunCommand implements Callable<Integer> {

  private final Terminal terminal;

  @Mixin private final SwitchoverOptions options = new SwitchoverOptions();
  @Mixin private final ComparisonOptions comparison = new ComparisonOptions();
  @Mixin private final DeletionOption deletion = new DeletionOption();

  @Option(
      names = {"-y", "--yes"},
      description =
          "Do not ask before the pause. Sluice asks only if standard input is a terminal.")
  private boolean yes;

  SwitchoverRunCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    Cutover.Ending ending;
    try (var session = options.open(terminal)) {
      var console = new CutoverConsole(terminal, session, yes, deletion.isConfirmed());
      ending = console.open(comparison).run();
      console.printEnding(ending, options.output());
    }
    return switch (ending.phase()) {
      case COMMITTED -> ending.problem().isEmpty() ? ExitStatus.SUCCESS : ExitStatus.FAILURE;
      case NOT_STARTED, ABORTED -> ExitStatus.HALTED_FOR_SAFETY;
      case REOPENED, UNKNOWN -> ExitStatus.FAILURE;
    };
  }
}
