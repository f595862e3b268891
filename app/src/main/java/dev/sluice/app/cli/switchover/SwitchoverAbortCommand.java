package dev.sluice.app.cli.switchover;

import dev.sluice.app.console.ExitStatus;
import dev.sluice.app.console.Terminal;
import dev.sluice.switchover.command.cutover.Cutover;
import dev.sluice.switchover.protocol.CutoverState.Phase;
import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** Implements {@code sluice switchover abort}. */
@Command(
    name = "abort",
    description =
        "Abort the current attempt, remove the fence and start the mirror. Fails if the move is committed. Without the target, it still reopens the source, unless a commit may have been sent.",
    footer = {"", "Examples:", "  sluice switchover abort -c switchover.yaml"})
final class SwitchoverAbortCommand implements Callable<Integer> {

  private final Terminal terminal;

  @Mixin private final SwitchoverOptions options = new SwitchoverOptions();

  SwitchoverAbortCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    Cutover.Ending ending;
    try (var session = options.open(terminal)) {
      var console = new CutoverConsole(terminal, session, true, false);
      ending = console.open(new ComparisonOptions()).abort();
      console.printEnding(ending, options.output());
    }
    var phase = ending.phase();
    if (phase == Phase.COMMITTED) {
      terminal.err().println("It is too late to abort.");
    }
    return (phase == Phase.ABORTED || phase == Phase.NOT_STARTED) && ending.problem().isEmpty()
        ? ExitStatus.SUCCESS
        : ExitStatus.FAILURE;
  }
}
