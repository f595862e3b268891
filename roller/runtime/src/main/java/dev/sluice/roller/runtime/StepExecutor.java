// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime;

import dev.sluice.roller.planner.change.MaintenanceStep;
import dev.sluice.roller.planner.change.NodeChange;
import dev.sluice.roller.planner.change.StepResult;
import dev.sluice.roller.planner.change.Steps;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

/**
 * Runs the steps of restarts in the background. On hosts, {@code CommandStepExecutor} runs the stop
 * and start commands. On Kubernetes, {@code PodStepExecutor} replaces the pod.
 *
 * <p>Use only on the roll thread.
 */
public interface StepExecutor {

  /** Returns the configured steps in order. */
  List<MaintenanceStep> steps();

  /** Starts the step that is running in the node's state. */
  void start(int nodeId, NodeChange state) throws IOException;

  /**
   * Returns the result of the running step, which an earlier roller may have started, or empty
   * until it has ended. Kills a command that has exceeded its timeout.
   */
  Optional<StepResult> poll(int nodeId, Steps steps) throws IOException, InterruptedException;
}
