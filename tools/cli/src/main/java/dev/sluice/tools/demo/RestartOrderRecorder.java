// SPDX-License-Identifier: Apache-2.0
package dev.sluice.tools.demo;

import dev.sluice.roller.planner.model.NodeAssessment;
import dev.sluice.roller.planner.model.RollDecision;
import dev.sluice.roller.planner.snapshot.Observed.Known;
import dev.sluice.roller.planner.snapshot.QuorumStatus;
import dev.sluice.roller.runtime.RollListener;
import dev.sluice.roller.runtime.model.Observation;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.OptionalInt;
import java.util.Set;

/** Records the batches of the demo's roll, and the states of the killed node. Not thread-safe. */
final class RestartOrderRecorder implements RollListener {

  /**
   * Nodes that the roller restarted together, and the state of the cluster when it began.
   *
   * @param othersReady whether every node outside the batch was ready
   */
  record Batch(Set<Integer> nodeIds, boolean includesActiveController, boolean othersReady) {}

  private final int killedId;
  private final List<Batch> batches = new ArrayList<>();
  private final Set<String> killedNodeStates = new LinkedHashSet<>();
  private OptionalInt activeController = OptionalInt.empty();

  RestartOrderRecorder(int killedId) {
    this.killedId = killedId;
  }

  List<Batch> batches() {
    return List.copyOf(batches);
  }

  /** Returns the states in which the roller saw the killed node until it went on to the next. */
  List<String> killedNodeStates() {
    return List.copyOf(killedNodeStates);
  }

  @Override
  public void onDecision(Observation observation, RollDecision decision) {
    if (observation.snapshot().quorum() instanceof Known<QuorumStatus>(var quorum, _)) {
      activeController = quorum.leader();
    }
    boolean secondBatchBegan = batches.size() > 1;
    for (NodeAssessment node : decision.nodes()) {
      if (node.nodeId() == killedId && !secondBatchBegan) {
        killedNodeStates.add(node.state().label());
      }
    }
  }

  @Override
  public void onBatchStarted(RollDecision.Execute batch) {
    Set<Integer> nodeIds = Set.copyOf(batch.targets().keySet());
    boolean includesActiveController =
        activeController.isPresent() && nodeIds.contains(activeController.getAsInt());
    boolean othersReady = true;
    for (NodeAssessment node : batch.nodes()) {
      if (!nodeIds.contains(node.nodeId())) {
        othersReady &= node.isReady();
      }
    }
    batches.add(new Batch(nodeIds, includesActiveController, othersReady));
  }
}
