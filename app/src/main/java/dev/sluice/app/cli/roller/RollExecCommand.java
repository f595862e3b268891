// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.cli.roller;

import dev.sluice.app.console.CommandFailedException;
import dev.sluice.app.console.DurationConverter;
import dev.sluice.app.console.Terminal;
import dev.sluice.app.roller.ConfiguredRollEnvironment;
import dev.sluice.app.roller.config.RollConfig;
import dev.sluice.roller.planner.journal.NodeHistory;
import dev.sluice.roller.planner.journal.UnfinishedRoll;
import dev.sluice.roller.planner.model.NodeAssessment;
import dev.sluice.roller.planner.model.NodeState;
import dev.sluice.roller.planner.model.RollDecision;
import dev.sluice.roller.runtime.RollListener;
import dev.sluice.roller.runtime.lock.LockHeldException;
import dev.sluice.roller.runtime.model.Observation;
import dev.sluice.roller.runtime.model.RollOutcome;
import dev.sluice.roller.runtime.platform.CommandTemplate;
import dev.sluice.roller.runtime.platform.StepCommand;
import dev.sluice.roller.runtime.session.CompositeRollListener;
import dev.sluice.roller.runtime.session.RollOptions;
import dev.sluice.roller.runtime.session.RollRunner;
import dev.sluice.roller.runtime.session.RollSession;
import dev.sluice.roller.runtime.status.RollStatusTracker;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** Implements {@code sluice roll exec}. */
@Command(
    name = "exec",
    description = {
      "Restart one node with your own command, for Ansible and scripts.",
      "Waits for the cluster's lock and until the node can stop safely, runs the command, and verifies the node.",
      "Exit status: 0 if the node restarted and is healthy, 1 if Sluice failed or was stopped early, 3 if the command failed or Sluice halted for safety."
    },
    footer = {
      "",
      "Examples:",
      "  sluice roll exec --bootstrap-server kafka-1:9092 --node 3 -- systemctl restart kafka",
      "  sluice roll exec -c roll.yaml --node 3 --expect-version 4.4 -- ssh {host} ./upgrade-kafka"
    })
final class RollExecCommand implements Callable<Integer> {
  private static final Duration LOCK_RETRY_INTERVAL = Duration.ofSeconds(2);

  private final Terminal terminal;

  @Mixin private final RollPolicyOptions policyOptions = new RollPolicyOptions();
  @Mixin private final RollExecutionOptions execution = new RollExecutionOptions();

  @Spec private CommandSpec commandSpec = CommandSpec.create();

  @Option(
      names = "--node",
      required = true,
      paramLabel = "ID",
      description = "The node that the command restarts.")
  private int nodeId;

  @Option(
      names = "--timeout",
      converter = DurationConverter.class,
      paramLabel = "DURATION",
      description = "Kill the command after this long. Default: 30m.")
  private Duration timeout = Duration.ofMinutes(30);

  @Parameters(
      arity = "1..*",
      paramLabel = "COMMAND",
      description =
          "The program and its arguments, after '--'. It must stop the node and start it again. {id} and {host} are replaced.")
  private List<String> command = List.of();

  RollExecCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    if (command.getFirst().isBlank()) {
      throw new ParameterException(
          commandSpec.commandLine(), "The command must start with the name of a program.");
    }
    if (!timeout.isPositive()) {
      throw new ParameterException(commandSpec.commandLine(), "--timeout must be positive.");
    }
    var config = policyOptions.loadConfig(terminal, _ -> {});
    if (config.platform() instanceof RollConfig.PlatformConfig.Kubernetes) {
      throw new CommandFailedException(
          "'roll exec' does not support Kubernetes. Use 'roll run', or the eviction webhook.");
    }
    var options = toOptions(Optional.empty());
    var restart = new StepCommand(new CommandTemplate(command), timeout);
    var environment = new ConfiguredRollEnvironment(config.withRestartCommand(restart));
    try (var session = RollSession.openForRoll(environment)) {
      session.runner().preview().verifyPlatform(options);
      boolean hasPlatform = !(config.platform() instanceof RollConfig.PlatformConfig.None);
      Instant lockDeadline = Instant.now().plus(config.policy().timeouts().blockedTimeout());
      return runWhenLocked(session.runner(), hasPlatform, lockDeadline);
    }
  }

  /**
   * Resumes only the same command, and only if its roller was interrupted. After a halt, the
   * command must run again, or a script that failed after the restart would pass.
   */
  private RollOptions toOptions(Optional<UnfinishedRoll> unfinished) {
    // The arguments are left out because they may be secret.
    String reason = "exec %s #%06x".formatted(command.getFirst(), command.hashCode() & 0xffffff);
    RollOptions options =
        execution.toOptions(
            Optional.of(reason), Set.of(nodeId), Optional.empty(), Optional.empty());
    boolean interrupted = unfinished.isPresent() && wasInterrupted(unfinished.get());
    if (interrupted || options.noResume()) {
      return options;
    }
    return options.withResume(RollOptions.Resume.REPLACE);
  }

  private boolean wasInterrupted(UnfinishedRoll roll) {
    NodeHistory node = roll.history().forNode(nodeId);
    // The roller may have been killed between a failure and the halt for it.
    boolean failed =
        roll.halt().isPresent() || node.hasFailed() || node.change().steps().isFailed();
    boolean restartBegan = !node.attempts().restarts().isEmpty();
    boolean notYetAccepted = node.change().unaccepted().isPresent();
    return restartBegan && notYetAccepted && !failed;
  }

  /** Runs the roll, and retries until the deadline while another roller holds the lock. */
  private int runWhenLocked(RollRunner runner, boolean hasPlatform, Instant deadline)
      throws IOException, InterruptedException {
    for (boolean first = true; ; first = false) {
      try {
        return run(runner, hasPlatform);
      } catch (LockHeldException e) {
        if (Instant.now().isAfter(deadline)) {
          throw e;
        }
        if (first) {
          terminal.err().println("Waiting for the lock of another roller (" + e.owner() + ")");
        }
        Thread.sleep(LOCK_RETRY_INTERVAL);
      }
    }
  }

  private int run(RollRunner runner, boolean hasPlatform) throws IOException, InterruptedException {
    Optional<UnfinishedRoll> unfinished = runner.cluster().unfinishedRoll();
    RollOptions options = toOptions(unfinished);
    Optional<UnfinishedRoll> resumed = unfinished.filter(roll -> options.resumes(roll.request()));

    var tracker = new RollStatusTracker();
    List<RollListener> listeners = new ArrayList<>();
    listeners.add(tracker);
    listeners.add(execution.newProgressPrinter(terminal));
    if (!hasPlatform) {
      listeners.add(new DownNodeAdvisor());
    }
    RollRunner.StartCallback stopOnSignal =
        (_, _, loop) -> RollExecutionOptions.stopOnSignal(loop::stopAfterBatch, terminal);
    RollOutcome outcome =
        runner.run(
            options, new CompositeRollListener(listeners), terminal.err()::println, stopOnSignal);
    Optional<String> notice = resumed.map(RollNotices::reportScope);
    return execution.printOutcome(outcome, tracker.status().orElseThrow(), notice, terminal);
  }

  /**
   * Tells the operator to start a node that is down. Without a platform, Sluice cannot tell a
   * stopped node from a node in log recovery, and so does not run the command.
   */
  private final class DownNodeAdvisor implements RollListener {
    private boolean first = true;

    @Override
    public void onDecision(Observation observation, RollDecision decision) {
      // Between the first decision and a halt, the node is expected to be down for its restart.
      boolean shouldBeUp = first || decision instanceof RollDecision.Halt;
      if (shouldBeUp && decision.nodes().stream().anyMatch(this::isUnresponsiveTarget)) {
        terminal
            .err()
            .println(
                "Node %d does not respond. If it is stopped, start it yourself: without a platform, Sluice cannot rule out log recovery, and runs the command only once the node is up."
                    .formatted(nodeId));
      }
      first = false;
    }

    private boolean isUnresponsiveTarget(NodeAssessment node) {
      NodeState state = node.state();
      boolean unresponsive =
          state instanceof NodeState.Unknown
              || state instanceof NodeState.Starting
              || state instanceof NodeState.Stopping;
      return node.nodeId() == nodeId && unresponsive;
    }
  }
}
