// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.kubernetes;

import dev.sluice.roller.planner.change.Change;
import dev.sluice.roller.planner.change.MaintenanceStep;
import dev.sluice.roller.planner.change.NodeChange;
import dev.sluice.roller.planner.change.Restart;
import dev.sluice.roller.planner.change.StepResult;
import dev.sluice.roller.planner.change.Steps;
import dev.sluice.roller.runtime.StepExecutor;
import dev.sluice.roller.runtime.client.ParallelProbeRunner;
import dev.sluice.roller.runtime.model.RollNode;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;

/** Restarts a pod in one step, on a thread of its own. Use only on the roll thread. */
final class PodStepExecutor implements StepExecutor {

  private final KubernetesPlatform platform;
  private final List<RollNode> nodes;
  private final Map<Integer, FutureTask<Void>> requests = new HashMap<>();

  PodStepExecutor(KubernetesPlatform platform, List<RollNode> nodes) {
    this.platform = platform;
    this.nodes = List.copyOf(nodes);
  }

  @Override
  public List<MaintenanceStep> steps() {
    return List.of(MaintenanceStep.REPLACE_POD);
  }

  @Override
  public void start(int nodeId, NodeChange state) {
    RollNode node = nodes.stream().filter(known -> known.id() == nodeId).findFirst().orElseThrow();
    Optional<Instant> since =
        state.pending().flatMap(Change::restart).flatMap(Restart::processStartedAt);
    var request =
        new FutureTask<Void>(
            () -> {
              platform.restart(node, since);
              return null;
            });
    requests.put(nodeId, request);
    Thread.ofVirtual().name("replace-pod-" + nodeId).start(request);
  }

  @Override
  public Optional<StepResult> poll(int nodeId, Steps steps) throws InterruptedException {
    FutureTask<Void> request = requests.get(nodeId);
    if (request == null) {
      return Optional.of(new StepResult.Lost()); // An earlier roller made the request.
    }
    if (!request.isDone()) {
      return Optional.empty();
    }
    try {
      request.get();
      return Optional.of(new StepResult.Succeeded());
    } catch (ExecutionException e) {
      return Optional.of(new StepResult.Failed(ParallelProbeRunner.errorMessage(e)));
    }
  }
}
