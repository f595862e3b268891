package dev.sluice.app.cli.switchover;

import dev.sluice.app.console.ExitStatus;
import dev.sluice.app.console.Terminal;
import dev.sluice.lifecycle.switchover.CutoverState.Phase;
import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** Implements {@code sluice switchover abort}. */
@Command(
    name = "abort",
    description =
        "Abort the current attempt, remove the fence and start the mirror. Fails if the move is committed.",
    footer = {"", "Examples:", "  sluice switchover abort -c switchover.yaml"})
final class SwitchoverAbortCommand implements Callable<Integer> {

  private final Terminal terminal;

  @Mixin private final SwitchoverOptions options = new SwitchoverOptions();

  SwitchoverAbortCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    var phase = CutoverConsole.execute(terminal, options, false, true).phase();
    if (phase == Phase.COMMITTED) {
      terminal.err().println("It is too late to abort.");
    }
    return phase == Phase.ABORTED ? ExitStatus.SUCCESS : ExitStatus.FAILURE;
  }
}
