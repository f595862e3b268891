package dev.sluice.app.cli.roller;

import dev.sluice.app.config.ConfigSchema;
import dev.sluice.app.console.CommandFailedException;
import dev.sluice.app.console.Terminal;
import dev.sluice.app.roller.config.RollConfig;
import dev.sluice.app.roller.config.RollConfigLoader;
import dev.sluice.app.roller.config.RollConfigLoader.Result.Accepted;
import dev.sluice.app.roller.config.RollConfigLoader.Result.Rejected;
import dev.sluice.planner.config.ConfigApprovals;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import picocli.CommandLine.Option;

/** Options that select the roll configuration file and approve risky config changes. */
final class RollConfigAndApprovalOptions {

  private final Function<String, Optional<String>> environment;

  @Option(
      names = {"-c", "--config"},
      required = true,
      paramLabel = "FILE",
      description = "Roll configuration file.")
  private Path file = Path.of("");

  @Option(
      names = "--overwrite-dynamic-config",
      split = ",",
      paramLabel = "KEY",
      description =
          "Apply the desired value of these keys even where a dynamic config that Sluice did"
              + " not set overrides it.")
  private Set<String> overwriteKeys = Set.of();

  @Option(
      names = "--allow-destructive-config",
      split = ",",
      paramLabel = "KEY",
      description =
          "Allow changes to these keys that can delete data or weaken durability, such as"
              + " shorter retention.")
  private Set<String> destructiveKeys = Set.of();

  RollConfigAndApprovalOptions(Function<String, Optional<String>> environment) {
    this.environment = environment;
  }

  /** Loads the configuration and prints its issues. Fails the command if any is an error. */
  RollConfig loadConfig(Terminal terminal) {
    var result = new RollConfigLoader(ConfigSchema.loadRoll(), environment).load(file);
    result.issues().forEach(issue -> terminal.err().println(issue.format(file.toString())));
    return switch (result) {
      case Accepted(var config, _) ->
          config.withConfigApprovals(new ConfigApprovals(overwriteKeys, destructiveKeys));
      case Rejected(_) ->
          throw new CommandFailedException("Cannot load the configuration from " + file + ".");
    };
  }
}
