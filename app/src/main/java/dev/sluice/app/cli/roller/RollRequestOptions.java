// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.cli.roller;

import static java.util.Objects.requireNonNull;

import dev.sluice.app.console.Terminal;
import dev.sluice.app.roller.config.RollConfig;
import dev.sluice.roller.runtime.platform.StepCommand;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;
import picocli.CommandLine.Spec.Target;

/** Options shared by {@code roll plan} and {@code roll run}. */
final class RollRequestOptions {

  @Mixin private final RollPolicyOptions policyOptions = new RollPolicyOptions();
  @Mixin private final RollPlatformOptions platformOptions = new RollPlatformOptions();

  @Spec(Target.MIXEE)
  private @Nullable CommandSpec commandSpec;

  @Option(
      names = "--node",
      split = ",",
      paramLabel = "ID",
      description = "Restart or reconfigure only these nodes.")
  private List<Integer> nodeIds = List.of();

  @Option(
      names = "--reason",
      paramLabel = "TEXT",
      description =
          "Restart nodes even if they are up to date, and record this reason. By default, only outdated or unhealthy nodes are changed.")
  private @Nullable String reason;

  @Option(
      names = "--max-parallel",
      paramLabel = "N",
      description = "Maximum number of brokers to restart together. Overrides policy.maxParallel.")
  private @Nullable Integer maxParallel;

  RollConfig loadConfig(Terminal terminal) {
    platformOptions.checkHooksHaveReason(reason());
    return platformOptions.applyTo(policyOptions.loadConfig(terminal, platformOptions::override));
  }

  Optional<String> reason() {
    return Optional.ofNullable(reason);
  }

  Optional<StepCommand> onlyIf() {
    return platformOptions.onlyIf();
  }

  Set<Integer> nodeIds() {
    return new HashSet<>(nodeIds);
  }

  Optional<Integer> maxParallel() {
    if (maxParallel != null && maxParallel < 1) {
      throw new ParameterException(
          requireNonNull(commandSpec).commandLine(),
          "Invalid value " + maxParallel + " for --max-parallel: must be at least 1.");
    }
    return Optional.ofNullable(maxParallel);
  }
}
