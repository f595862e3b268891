// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.cli.roller;

import dev.sluice.app.console.CommandFailedException;
import dev.sluice.app.console.ExitStatus;
import dev.sluice.app.console.OutputOption;
import dev.sluice.app.console.Terminal;
import dev.sluice.app.http.Json;
import dev.sluice.app.roller.ConfiguredRollEnvironment;
import dev.sluice.app.roller.api.RollPlanJson;
import dev.sluice.app.roller.config.RollConfig;
import dev.sluice.roller.planner.journal.UnfinishedRoll;
import dev.sluice.roller.planner.model.RollDecision;
import dev.sluice.roller.planner.model.RollPlan;
import dev.sluice.roller.runtime.session.RollOptions;
import dev.sluice.roller.runtime.session.RollRunner;
import dev.sluice.roller.runtime.session.RollSession;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** Implements {@code sluice roll plan}. */
@Command(
    name = "plan",
    description = {
      "Show the state of each node and what a roll would do, without changing anything.",
      "Without --ssh or a platform section in the file, the plan assumes that every node needs a restart."
    },
    footer = {
      "",
      "Examples:",
      "  sluice roll plan --bootstrap-server kafka-1:9092 --command-config client.properties",
      "  sluice roll plan -c roll.yaml --reason 'new certificates' -o json"
    })
final class RollPlanCommand implements Callable<Integer> {

  private final Terminal terminal;
  @Mixin private final RollRequestOptions requestOptions = new RollRequestOptions();
  @Mixin private final OutputOption output = new OutputOption();

  RollPlanCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    var config = requestOptions.loadConfig(terminal);
    var reason =
        config.platform() instanceof RollConfig.PlatformConfig.None
            ? Optional.of(requestOptions.reason().orElse("preview of a full restart"))
            : requestOptions.reason();
    var options =
        new RollOptions(
                reason,
                requestOptions.nodeIds(),
                requestOptions.maxParallel(),
                Optional.empty(),
                RollOptions.Resume.ALWAYS,
                false)
            .withOnlyIf(requestOptions.onlyIf());
    return plan(config, options, output, terminal);
  }

  /** Prints the plan and returns the exit status. */
  static int plan(RollConfig config, RollOptions options, OutputOption output, Terminal terminal)
      throws IOException, InterruptedException {
    try (var session = RollSession.openForRoll(new ConfiguredRollEnvironment(config))) {
      return printPlan(session.runner(), options, output, terminal);
    }
  }

  /** Uses standard error if standard output is machine-readable. */
  static void printMetadataVersionNotice(RollRunner runner, OutputOption output, Terminal terminal)
      throws InterruptedException {
    var writer = output.format() == OutputOption.Format.table ? terminal.out() : terminal.err();
    runner.cluster().metadataVersionNotice().ifPresent(writer::println);
  }

  private static int printPlan(
      RollRunner runner, RollOptions options, OutputOption output, Terminal terminal)
      throws IOException, InterruptedException {
    var plan = runner.preview().plan(options);
    var earlier = runner.cluster().unfinishedRoll();
    var refusal = earlier.flatMap(roll -> runner.preview().findRefusal(roll, options));
    if (refusal.isPresent()) {
      RollTable.format(plan.nextDecision().nodes()).forEach(terminal.err()::println);
      throw new CommandFailedException(refusal.get());
    }
    var unfinished = earlier.map(UnfinishedRoll::request);
    if (output.format() == OutputOption.Format.table) {
      terminal
          .out()
          .println(
              "Kafka cluster "
                  + runner.cluster().clusterId()
                  + ", "
                  + runner.cluster().platformName());
      unfinished
          .map(request -> RollTable.formatUnfinished(request, options))
          .ifPresent(terminal.out()::println);
      RollTable.format(plan, runner.cluster().nodes()).forEach(terminal.out()::println);
      runner.preview().fetchBackoffAdvice(plan).ifPresent(terminal.out()::println);
      if (plan.nextDecision() instanceof RollDecision.Done && options.reason().isEmpty()) {
        terminal.out().println("To restart nodes that have no detected changes, pass --reason.");
      }
    } else {
      var json =
          RollPlanJson.of(
              plan,
              unfinished.map(request -> RollPlanJson.Unfinished.of(request, options)),
              runner.cluster().nodes());
      terminal.out().println(output.serialize(Json.toTree(json)));
    }
    int exitStatus = exitStatus(plan, () -> runner.preview().verifyPlatform(options), terminal);
    printMetadataVersionNotice(runner, output, terminal);
    return exitStatus;
  }

  /** Tests the operator's access to the nodes, such as SSH and sudo. */
  @FunctionalInterface
  interface PlatformCheck {
    void run() throws IOException, InterruptedException;
  }

  /** An unsafe restart decides the status, so that an SSH error cannot hide it from a script. */
  static int exitStatus(RollPlan plan, PlatformCheck platformCheck, Terminal terminal)
      throws IOException, InterruptedException {
    if (!plan.isBlocked()) {
      platformCheck.run();
      return ExitStatus.SUCCESS;
    }
    try {
      platformCheck.run();
    } catch (IOException e) {
      terminal.err().println(e.getMessage());
    }
    return ExitStatus.HALTED_FOR_SAFETY;
  }
}
