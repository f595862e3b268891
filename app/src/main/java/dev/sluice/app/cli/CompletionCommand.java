// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.cli;

import dev.sluice.app.console.Terminal;
import picocli.AutoComplete;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** Implements {@code sluice completion}. */
@Command(
    name = "completion",
    description = "Print a shell completion script.",
    footer = {
      "",
      "Examples:",
      "  source <(sluice completion)               # bash",
      "  source <(sluice completion zsh)"
    })
final class CompletionCommand implements Runnable {

  /** The supported shells. Bash and zsh share one script. */
  private enum Shell {
    bash,
    zsh
  }

  private final Terminal terminal;

  @Spec private CommandSpec spec = CommandSpec.create();

  @Parameters(
      arity = "0..1",
      paramLabel = "SHELL",
      defaultValue = "bash",
      description = "One of ${COMPLETION-CANDIDATES}. Default: ${DEFAULT-VALUE}.")
  @SuppressWarnings("UnusedVariable") // Only rejects other shells.
  private Shell shell = Shell.bash;

  CompletionCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public void run() {
    terminal.out().print(AutoComplete.bash("sluice", spec.root().commandLine()));
    terminal.out().flush();
  }
}
