package dev.sluice.app.command;

import dev.sluice.app.configuration.ConfigurationSchema;
import dev.sluice.app.configuration.RollConfigLoader;
import dev.sluice.app.configuration.RollConfigLoader.Outcome.Accepted;
import dev.sluice.app.configuration.RollConfigLoader.Outcome.Rejected;
import dev.sluice.app.configuration.RollConfiguration;
import dev.sluice.planner.config.ConfigApprovals;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import picocli.CommandLine.Option;

/** Options that select the roll configuration file and approve risky config changes. */
final class RollConfigurationOption {

  private final Function<String, Optional<String>> environment;

  @Option(
      names = {"-c", "--config"},
      required = true,
      paramLabel = "FILE",
      description = "The configuration of the roll.")
  private Path file = Path.of("");

  @Option(
      names = "--overwrite-dynamic-config",
      split = ",",
      paramLabel = "KEY",
      description =
          "Apply the desired value of these keys even where a dynamic config that Sluice did"
              + " not set overrides it.")
  private Set<String> overwrite = Set.of();

  @Option(
      names = "--allow-destructive-config",
      split = ",",
      paramLabel = "KEY",
      description =
          "Allow changes to these keys that can delete data or weaken durability, such as"
              + " shorter retention.")
  private Set<String> destructive = Set.of();

  RollConfigurationOption(Function<String, Optional<String>> environment) {
    this.environment = environment;
  }

  /** Loads the configuration and prints its issues. Fails the command if any is an error. */
  RollConfiguration configuration(Terminal terminal) {
    var outcome = new RollConfigLoader(ConfigurationSchema.loadRoll(), environment).read(file);
    outcome.findings().forEach(finding -> terminal.err().println(finding.inFile(file.toString())));
    return switch (outcome) {
      case Accepted(var configuration, _) ->
          configuration.withConfigApprovals(new ConfigApprovals(overwrite, destructive));
      case Rejected(_) ->
          throw new CommandFailedException(
              "Expected a valid configuration, found the errors above; mend them in " + file + ".");
    };
  }
}
