package dev.sluice.app.cli.switchover;

import dev.sluice.app.console.ExitStatus;
import dev.sluice.app.console.Terminal;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Implements {@code sluice switchover run}. */
@Command(
    name = "run",
    description = {
      "Compare the logs, pause the clients, stop the mirror, copy the groups' offsets, fence the source and move every instance to the target.",
      "An interrupted attempt is finished first. SIGINT or SIGTERM aborts the attempt unless it is committed.",
      "Exit status: 0 if every instance serves the target, 3 if the switchover was refused or cleanly aborted, and otherwise 1."
    },
    footer = {"", "Examples:", "  sluice switchover run -c switchover.yaml"})
final class SwitchoverRunCommand implements Callable<Integer> {

  private final Terminal terminal;

  @Mixin private final SwitchoverOptions options = new SwitchoverOptions();
  @Mixin private final ComparisonOptions comparison = new ComparisonOptions();

  @Option(
      names = {"-y", "--yes"},
      description =
          "Do not ask for confirmation. Sluice asks only if standard input is a terminal.")
  private boolean yes;

  SwitchoverRunCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    var ending = CutoverConsole.execute(terminal, options, Optional.of(comparison), yes);
    return switch (ending.phase()) {
      case COMMITTED -> ending.problem().isEmpty() ? ExitStatus.SUCCESS : ExitStatus.FAILURE;
      case NOT_STARTED, ABORTED -> ExitStatus.HALTED_FOR_SAFETY;
      case REOPENED, UNKNOWN -> ExitStatus.FAILURE;
    };
  }
}
