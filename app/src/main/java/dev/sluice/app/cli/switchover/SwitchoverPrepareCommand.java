package dev.sluice.app.cli.switchover;

import dev.sluice.app.console.Terminal;
import java.io.IOException;
import java.util.Set;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** Implements {@code sluice switchover prepare}. */
@Command(
    name = "prepare",
    description = {
      "Prepare the target and start the mirror, as 'run' does, without waiting for the copy.",
      "Exit status: 0 if the mirror is running, 3 if that is refused."
    },
    footer = {"", "Examples:", "  sluice switchover prepare -c switchover.yaml"})
final class SwitchoverPrepareCommand implements Callable<Integer> {

  private final Terminal terminal;

  @Mixin private final SwitchoverOptions options = new SwitchoverOptions();
  @Mixin private final DeletionOption deletion = new DeletionOption();

  SwitchoverPrepareCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    try (var session = options.open(terminal)) {
      return new CutoverConsole(terminal, session, false, deletion.isConfirmed())
          .prepare(Set.of(), options.output());
    }
  }
}
