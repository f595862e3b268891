// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.platform;

import dev.sluice.roller.planner.change.Change;
import dev.sluice.roller.planner.change.MaintenanceStep;
import dev.sluice.roller.planner.change.NodeChange;
import dev.sluice.roller.planner.change.Restart;
import dev.sluice.roller.planner.change.StepResult;
import dev.sluice.roller.planner.change.Steps;
import dev.sluice.roller.planner.model.PlannerMessageFormat;
import dev.sluice.roller.runtime.StepExecutor;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BiFunction;

/**
 * Restarts nodes on hosts, by running the hooks and the stop, reboot and start commands. The
 * commands are either the operator's own or those of {@link SystemdUnit}.
 */
final class CommandStepExecutor implements StepExecutor {
  /** The exit status of ssh if the connection fails, as when the host closes it for a reboot. */
  private static final String SSH_CONNECTION_ERROR = "255";

  private final SortedMap<MaintenanceStep, StepCommand> commands;
  private final BiFunction<CommandTemplate, Integer, List<String>> expander;

  private final Path dir;
  private final InstantSource clock;
  private final Set<Integer> startedNodeIds = new HashSet<>();

  /**
   * Creates an executor.
   *
   * @param expander expands a template for a node ID
   */
  CommandStepExecutor(
      Map<MaintenanceStep, StepCommand> commands,
      BiFunction<CommandTemplate, Integer, List<String>> expander,
      Path dir,
      InstantSource clock) {
    this.commands = new TreeMap<>(commands);
    this.expander = expander;
    this.dir = dir;
    this.clock = clock;
  }

  @Override
  public List<MaintenanceStep> steps() {
    return List.copyOf(commands.keySet());
  }

  @Override
  public void start(int nodeId, NodeChange state) throws IOException {
    Steps steps = state.steps();
    List<String> arguments;
    try {
      arguments = expander.apply(currentTemplate(state), nodeId);
      // Expanding the later steps too finds an undefined placeholder before the node is stopped.
      for (MaintenanceStep step : state.owedSteps()) {
        if (commands.containsKey(step)) {
          var _ = expander.apply(command(step).template(), nodeId);
        }
      }
    } catch (IllegalArgumentException e) {
      throw new IOException(e.getMessage(), e);
    }
    detachedCommand(nodeId, steps).start(runId(steps), arguments);
    startedNodeIds.add(nodeId);
  }

  private CommandTemplate currentTemplate(NodeChange state) {
    MaintenanceStep step = state.steps().current();
    CommandTemplate template = command(step).template();
    if (step != MaintenanceStep.REBOOT) {
      return template;
    }
    Restart restart = state.pending().flatMap(Change::restart).orElseThrow();
    return template.withRemoteArgument(restart.rebootRequest().orElseThrow().bootId());
  }

  @Override
  public Optional<StepResult> poll(int nodeId, Steps steps)
      throws IOException, InterruptedException {
    DetachedCommand process = detachedCommand(nodeId, steps);
    Optional<StepResult> result = process.poll(runId(steps));
    Duration timeout = command(steps.current()).timeout();
    boolean overdue = clock.instant().isAfter(steps.since().plus(timeout));
    if (result.isEmpty() && overdue) {
      process.kill(runId(steps));
      return Optional.of(
          process.failure("timed out after " + PlannerMessageFormat.duration(timeout)));
    }
    // The command has left no exit status. If this process started the command, something has
    // killed it. Otherwise, an earlier roller may have died before it started the command.
    boolean noExitStatus = result.isPresent() && result.get() instanceof StepResult.Lost;
    if (noExitStatus && startedNodeIds.contains(nodeId)) {
      result = Optional.of(process.failure("was killed"));
    }
    if (result.isEmpty() || result.get() instanceof StepResult.Lost) {
      return result;
    }
    if (steps.current() == MaintenanceStep.REBOOT) {
      // However the command has ended, only a new boot ID completes the step. The planner sees
      // that.
      String failure =
          "led to no new boot ID within %s (it %s)"
              .formatted(PlannerMessageFormat.duration(timeout), result.get().message());
      return overdue ? Optional.of(new StepResult.Failed(failure)) : Optional.empty();
    }
    if (steps.current() == MaintenanceStep.WHILE_STOPPED
        && process.exitStatus().equals(SSH_CONNECTION_ERROR)) {
      String hint =
          "; ssh exits with status 255 if the host closes the connection, so if the hook reboots the host, take the reboot out of the hook and pass --reboot instead";
      return Optional.of(new StepResult.Failed(result.get().message() + hint));
    }
    return result;
  }

  /** Without a start command, the restart command starts a stopped node. */
  private StepCommand command(MaintenanceStep step) {
    boolean useRestart = step == MaintenanceStep.START && !commands.containsKey(step);
    return Objects.requireNonNull(commands.get(useRestart ? MaintenanceStep.RESTART : step));
  }

  private DetachedCommand detachedCommand(int nodeId, Steps steps) {
    Path nodeDir = dir.resolve("node-" + nodeId);
    if (steps.current() == MaintenanceStep.REBOOT) {
      // This command may still wait on a dead connection when the start command is due.
      nodeDir = nodeDir.resolve("reboot");
    }
    return new DetachedCommand(nodeDir, steps.current().name().toLowerCase(Locale.ROOT) + ".log");
  }

  private static String runId(Steps steps) {
    return steps.current() + " " + steps.since();
  }
}
