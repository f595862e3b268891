package dev.sluice.roller;

import dev.sluice.planner.change.MaintenanceStep;
import dev.sluice.planner.change.StepResult;
import dev.sluice.planner.journal.NodeMaintenance;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

/** Runs the commands of maintenance steps in the background. Use only on the roll thread. */
public interface StepExecutor {
  /** Returns the configured steps in order. */
  List<MaintenanceStep> steps();

  /** Starts the command of the node's current step. */
  void start(NodeMaintenance node) throws IOException;

  /**
   * Returns the result of the command, which an earlier roller may have started, or empty while it
   * is running. Kills a command that has exceeded its timeout.
   */
  Optional<StepResult> poll(NodeMaintenance node) throws IOException, InterruptedException;
}
