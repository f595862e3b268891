package dev.sluice.app.cli.switchover;

import dev.sluice.app.cli.client.ManagementCredentialOptions;
import dev.sluice.app.config.ConfigIssue;
import dev.sluice.app.config.FileReadResult;
import dev.sluice.app.console.CommandFailedException;
import dev.sluice.app.console.OutputOption;
import dev.sluice.app.console.Terminal;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Consumer;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The options of every {@code sluice switchover} command. */
final class SwitchoverOptions {

  @Option(
      names = {"-c", "--config"},
      required = true,
      paramLabel = "FILE",
      description = "The switchover's configuration file.")
  private Path path = Path.of("");

  @Mixin private final OutputOption output = new OutputOption();
  @Mixin private final ManagementCredentialOptions credentials = new ManagementCredentialOptions();

  OutputOption output() {
    return output;
  }

  /** Loads the file, and creates the clients without waiting for a connection. */
  SwitchoverSession open(Terminal terminal) throws IOException {
    Consumer<ConfigIssue> print = issue -> terminal.err().println(issue.format(path.toString()));
    Optional<SwitchoverFile> file =
        switch (FileReadResult.read(path)) {
          case FileReadResult.Text(var text, var directory) ->
              SwitchoverFile.parse(
                  text, directory, name -> Optional.ofNullable(System.getenv(name)), print);
          case FileReadResult.Unreadable(var issue) -> {
            print.accept(issue);
            yield Optional.empty();
          }
        };
    return SwitchoverSession.open(
        file.orElseThrow(
            () -> new CommandFailedException("Cannot load the configuration from " + path + ".")),
        credentials,
        terminal);
  }
}
