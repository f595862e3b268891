package dev.sluice.app.cli.switchover;

import dev.sluice.app.console.Terminal;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** Implements {@code sluice switchover recopy}. */
@Command(
    name = "recopy",
    description = {
      "Delete a topic's damaged copy on the target, and let the mirror copy it from its start. Only before the move.",
      "Exit status: 0 if the mirror is running, 3 if that is refused."
    },
    footer = {"", "Examples:", "  sluice switchover recopy orders -c switchover.yaml"})
final class SwitchoverRecopyCommand implements Callable<Integer> {

  private final Terminal terminal;

  @Mixin private final SwitchoverOptions options = new SwitchoverOptions();

  @Parameters(paramLabel = "TOPIC", arity = "1..*", description = "The name that the brokers have.")
  private List<String> topics = new ArrayList<>();

  SwitchoverRecopyCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    try (var session = options.open(terminal)) {
      return new CutoverConsole(terminal, session, true, false)
          .prepare(Set.copyOf(topics), options.output());
    }
  }
}
