package dev.sluice.roller.platform;

import dev.sluice.planner.change.MaintenanceStep;
import dev.sluice.planner.change.StepResult;
import dev.sluice.planner.journal.NodeMaintenance;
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
import java.util.stream.Stream;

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
    return Stream.concat(commands.keySet().stream(), Stream.of(MaintenanceStep.AWAIT_READY))
        .sorted()
        .toList();
  }

  @Override
  public void start(NodeMaintenance node) throws IOException {
    List<List<String>> remaining;
    try {
      // Expanding the later steps too finds an undefined placeholder before the node is stopped.
      remaining =
          node.remaining().stream()
              .filter(step -> step != MaintenanceStep.AWAIT_READY)
              .map(step -> expander.apply(command(step).template(), node.nodeId()))
              .toList();
    } catch (IllegalArgumentException e) {
      throw new IOException(e.getMessage(), e);
    }
    detachedCommand(node).start(runId(node), remaining.getFirst());
    startedNodeIds.add(node.nodeId());
  }

  @Override
  public Optional<StepResult> poll(NodeMaintenance node) throws IOException, InterruptedException {
    DetachedCommand process = detachedCommand(node);
    Optional<StepResult> result = process.poll(runId(node));
    Duration timeout = command(node.step()).timeout();
    if (result.isEmpty() && clock.instant().isAfter(node.since().plus(timeout))) {
      process.kill(runId(node));
      return Optional.of(
          process.failure("timed out after " + PlannerMessageFormat.duration(timeout)));
    }
    if (result.orElse(null) instanceof StepResult.Lost && startedNodeIds.contains(node.nodeId())) {
      return Optional.of(process.failure("was killed"));
    }
    return result;
  }

  /** Without a start command, the restart command starts a stopped node. */
  private StepCommand command(MaintenanceStep step) {
    boolean useRestart = step == MaintenanceStep.START && !commands.containsKey(step);
    return Objects.requireNonNull(commands.get(useRestart ? MaintenanceStep.RESTART : step));
  }

  private DetachedCommand detachedCommand(NodeMaintenance node) {
    return new DetachedCommand(
        dir.resolve("node-" + node.nodeId()), node.step().name().toLowerCase(Locale.ROOT) + ".log");
  }

  private static String runId(NodeMaintenance node) {
    return node.step() + " " + node.since();
  }
}
