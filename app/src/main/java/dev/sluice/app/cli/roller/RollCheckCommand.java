// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.cli.roller;

import dev.sluice.app.console.DurationConverter;
import dev.sluice.app.console.ExitStatus;
import dev.sluice.app.console.OutputOption;
import dev.sluice.app.console.Terminal;
import dev.sluice.app.http.Json;
import dev.sluice.app.roller.ConfiguredRollEnvironment;
import dev.sluice.app.roller.api.StopCheckJson;
import dev.sluice.roller.planner.model.StopCheckResult;
import dev.sluice.roller.runtime.session.OutsideStops;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Implements {@code sluice roll check}. */
@Command(
    name = "check",
    description = {
      "Check whether nodes can be stopped together now. Changes nothing and takes no lock. Says no while a roll is running, and for unchanged nodes after a halt or rollback.",
      "Exit status: 0 if it is safe, 3 if it is unsafe or cannot be verified, 1 if the check failed."
    },
    footer = {
      "",
      "Examples:",
      "  sluice roll check --bootstrap-server kafka-1:9092 --node 3",
      "  sluice roll check -c roll.yaml --node 3,4 --wait 10m -o json"
    })
final class RollCheckCommand implements Callable<Integer> {

  private final Terminal terminal;
  private List<String> lastBlockingRules = List.of();

  @Mixin private final RollClusterOptions clusterOptions = new RollClusterOptions();
  @Mixin private final ForbidOutagesOption forbidOutages = new ForbidOutagesOption();
  @Mixin private final OutputOption output = new OutputOption();

  @Option(
      names = "--node",
      required = true,
      split = ",",
      paramLabel = "ID",
      description = "The nodes that would be stopped together.")
  private Set<Integer> nodeIds = Set.of();

  @Option(
      names = "--wait",
      arity = "0..1",
      fallbackValue = "30m",
      converter = DurationConverter.class,
      paramLabel = "DURATION",
      description =
          "Repeat the check until it passes, for at most this long (30m without a value).")
  private Duration maxWait = Duration.ZERO;

  RollCheckCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    try (var session =
        ConfiguredRollEnvironment.openSession(
            forbidOutages.applyTo(clusterOptions.loadConfig(terminal)))) {
      var result =
          new OutsideStops(session.cluster()).checkStop(nodeIds, maxWait, this::printWaiting);
      if (output.format() == OutputOption.Format.table) {
        RollTable.format(result).forEach(terminal.out()::println);
      } else {
        terminal.out().println(output.serialize(Json.toTree(StopCheckJson.of(result))));
      }
      return result.isSafe() ? ExitStatus.SUCCESS : ExitStatus.HALTED_FOR_SAFETY;
    }
  }

  /** Prints only when the blocking rules change, because their details change with every check. */
  private void printWaiting(StopCheckResult result) {
    var rules =
        result.blocked().stream().map(node -> node.nodeId() + " " + node.reason().rule()).toList();
    if (!rules.equals(lastBlockingRules)) {
      lastBlockingRules = rules;
      terminal.err().println("Waiting until it is safe to stop:");
      RollTable.formatBlocked(result.blocked()).forEach(terminal.err()::println);
    }
  }
}
