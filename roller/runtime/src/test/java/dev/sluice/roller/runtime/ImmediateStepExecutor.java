// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime;

import dev.sluice.roller.planner.change.MaintenanceStep;
import dev.sluice.roller.planner.change.NodeChange;
import dev.sluice.roller.planner.change.StepResult;
import dev.sluice.roller.planner.change.Steps;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.IntFunction;

/** Replaces a pod within the call that starts the step. */
public final class ImmediateStepExecutor implements StepExecutor {

  private final IntFunction<StepResult> replacePod;
  private final Map<Integer, StepResult> results = new HashMap<>();

  public ImmediateStepExecutor(IntFunction<StepResult> replacePod) {
    this.replacePod = replacePod;
  }

  @Override
  public List<MaintenanceStep> steps() {
    return List.of(MaintenanceStep.REPLACE_POD);
  }

  @Override
  public void start(int nodeId, NodeChange state) {
    results.put(nodeId, replacePod.apply(nodeId));
  }

  @Override
  public Optional<StepResult> poll(int nodeId, Steps steps) {
    return Optional.of(results.getOrDefault(nodeId, new StepResult.Lost()));
  }
}
