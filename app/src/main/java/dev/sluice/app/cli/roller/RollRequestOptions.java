package dev.sluice.app.cli.roller;

import static java.util.Objects.requireNonNull;

import dev.sluice.app.console.Terminal;
import dev.sluice.app.roller.config.RollConfig;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;
import picocli.CommandLine.Spec.Target;

/** Options shared by {@code roll plan} and {@code roll run}. */
final class RollRequestOptions {

  @Mixin private final RollConfigOptions configOptions;

  @Spec(Target.MIXEE)
  private @Nullable CommandSpec commandSpec;

  @Option(
      names = "--node",
      split = ",",
      paramLabel = "ID",
      description = "Only these servers are acted upon.")
  private List<Integer> nodeIds = List.of();

  @Option(
      names = "--reason",
      paramLabel = "TEXT",
      description =
          "Restart servers for this reason, too. Without it only those are acted upon that are not"
              + " as desired.")
  private @Nullable String reason;

  @Option(
      names = "--max-parallel",
      paramLabel = "N",
      description = "The most brokers restarted together, instead of the configured number.")
  private @Nullable Integer maxParallel;

  RollRequestOptions(Function<String, Optional<String>> environment) {
    this.configOptions = new RollConfigOptions(environment);
  }

  RollConfig loadConfig(Terminal terminal) {
    return configOptions.loadConfig(terminal);
  }

  Optional<String> reason() {
    return Optional.ofNullable(reason);
  }

  Set<Integer> nodeIds() {
    return new HashSet<>(nodeIds);
  }

  Optional<Integer> maxParallel() {
    if (maxParallel != null && maxParallel < 1) {
      throw new ParameterException(
          requireNonNull(commandSpec).commandLine(),
          "Expected at least 1 with --max-parallel, found " + maxParallel + ".");
    }
    return Optional.ofNullable(maxParallel);
  }
}
