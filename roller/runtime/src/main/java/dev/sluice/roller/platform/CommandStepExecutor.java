package dev.sluice.roller.platform;

import dev.sluice.planner.change.MaintenanceStep;
import dev.sluice.planner.change.NodeChange;
import dev.sluice.planner.change.StepResult;
import dev.sluice.planner.change.Steps;
import dev.sluice.planner.model.PlannerMessageFormat;
import dev.sluice.roller.StepExecutor;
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

/** Runs the hooks and the stop and start commands of the command platform. */
final class CommandStepExecutor implements StepExecutor {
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
    List<List<String>> remaining;
    try {
      // Expanding the later steps too finds an undefined placeholder before the node is stopped.
      remaining =
          state.owedSteps().stream()
              .map(step -> expander.apply(command(step).template(), nodeId))
              .toList();
    } catch (IllegalArgumentException e) {
      throw new IOException(e.getMessage(), e);
    }
    detachedCommand(nodeId, state.steps()).start(runId(state.steps()), remaining.getFirst());
    startedNodeIds.add(nodeId);
  }

  @Override
  public Optional<StepResult> poll(int nodeId, Steps steps)
      throws IOException, InterruptedException {
    DetachedCommand process = detachedCommand(nodeId, steps);
    Optional<StepResult> result = process.poll(runId(steps));
    Duration timeout = command(steps.current()).timeout();
    if (result.isEmpty() && clock.instant().isAfter(steps.since().plus(timeout))) {
      process.kill(runId(steps));
      return Optional.of(
          process.failure("timed out after " + PlannerMessageFormat.duration(timeout)));
    }
    // The command has left no exit status. If this process started the command, something has
    // killed it. Otherwise, an earlier roller may have died before it started the command.
    boolean noExitStatus = result.isPresent() && result.get() instanceof StepResult.Lost;
    if (noExitStatus && startedNodeIds.contains(nodeId)) {
      return Optional.of(process.failure("was killed"));
    }
    return result;
  }

  /** Without a start command, the restart command starts a stopped node. */
  private StepCommand command(MaintenanceStep step) {
    boolean useRestart = step == MaintenanceStep.START && !commands.containsKey(step);
    return Objects.requireNonNull(commands.get(useRestart ? MaintenanceStep.RESTART : step));
  }

  private DetachedCommand detachedCommand(int nodeId, Steps steps) {
    return new DetachedCommand(
        dir.resolve("node-" + nodeId), steps.current().name().toLowerCase(Locale.ROOT) + ".log");
  }

  private static String runId(Steps steps) {
    return steps.current() + " " + steps.since();
  }
}
