package dev.sluice.app.cli;

import dev.sluice.app.console.Terminal;
import picocli.AutoComplete;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** Implements {@code sluice completion}. */
@Command(
    name = "completion",
    description = "Print a shell completion script.",
    footer = {
      "",
      "Examples:",
      "  source <(sluice completion)               # bash",
      "  source <(sluice completion zsh)",
      "  sluice completion fish > ~/.config/fish/completions/sluice.fish"
    })
final class CompletionCommand implements Runnable {

  /** The supported shells. Bash and zsh share one script. */
  private enum Shell {
    bash,
    zsh,
    fish
  }

  private final Terminal terminal;

  @Parameters(
      arity = "0..1",
      paramLabel = "SHELL",
      defaultValue = "bash",
      description = "One of ${COMPLETION-CANDIDATES}. Default: ${DEFAULT-VALUE}.")
  private Shell shell = Shell.bash;

  CompletionCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public void run() {
    var commandLine = CommandLineFactory.create(terminal);
    terminal
        .out()
        .print(
            switch (shell) {
              case bash, zsh -> AutoComplete.bash("sluice", commandLine);
              case fish -> FishCompletion.generate(commandLine);
            });
    terminal.out().flush();
  }
}
