// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.plan;

import dev.sluice.roller.planner.change.NodeChange;
import dev.sluice.roller.planner.change.Steps;
import dev.sluice.roller.planner.model.BlockedNode;
import dev.sluice.roller.planner.model.NodeAssessment;
import dev.sluice.roller.planner.model.PlannerMessageFormat;
import dev.sluice.roller.planner.model.RollDecision;
import dev.sluice.roller.planner.model.RollStage;
import dev.sluice.roller.planner.model.RollState;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/** Answers "why is this node not being restarted?" for every node of one decision. */
public final class DecisionExplainer {

  private final NextStepPlanner planner;
  private final RollDecision decision;

  private final BatchFinder.BatchSearch search;

  /** Creates an explainer from a planner that has the inputs from which the decision was made. */
  public DecisionExplainer(NextStepPlanner planner, RollDecision decision) {
    this.planner = planner;
    this.decision = decision;

    this.search = planner.batches().findNextBatch();
  }

  /** Returns a phrase that can follow "Node 1" for each member of the cluster, by node ID. */
  public SortedMap<Integer, String> explain() {
    SortedMap<Integer, String> reasons = new TreeMap<>();
    for (var unmanaged : planner.snapshot().obstacles().unmanagedNodes().entrySet()) {
      reasons.put(unmanaged.getKey(), "cannot be restarted: " + unmanaged.getValue());
    }
    for (NodeAssessment node : decision.nodes()) {
      reasons.put(node.nodeId(), explainNode(node));
    }
    return reasons;
  }

  private String explainNode(NodeAssessment node) {
    if (decision instanceof RollDecision.Execute batch
        && batch.targets().containsKey(node.nodeId())) {
      return "is in the next batch (" + batch.actionFor(node.nodeId()).message() + ")";
    }
    Steps steps = node.change().steps();
    if (steps.isFailed()) {
      return "has failed: its " + steps.current().description() + " " + steps.error();
    }
    if (node.change() instanceof NodeChange.Failed failed) {
      return failed.failure().cause();
    }
    if (node.change().isBusy()) {
      return "waits for its " + steps.current().description();
    }
    if (node.isChanging()) {
      return "has yet to pass its checks, and is " + node.stateMessage();
    }
    if (!node.selected()) {
      return "is excluded from the roll";
    }
    if (node.isUpToDate() && blockingRules(node).isEmpty()) {
      return explainWhyNoActionIsNeeded(node);
    }
    return explainWhyRollIsHeldUp().orElseGet(() -> explainWhyPassedOver(node));
  }

  private String explainWhyNoActionIsNeeded(NodeAssessment node) {
    if (node.hasPassed()) {
      return "is done";
    }
    if (!planner.batches().cluster().history().direction().isForward()) {
      return "is left alone, because a rollback restarts only the nodes that failed";
    }
    return "needs no restart: no request is pending for it, and no change was detected";
  }

  /** Returns what keeps every node from being changed, or empty if each node has its own reason. */
  private Optional<String> explainWhyRollIsHeldUp() {
    if (decision instanceof RollDecision.Halt halt) {
      return Optional.of("is left alone, because the roll has halted: " + halt.reason().message());
    }
    if (!(decision instanceof RollDecision.Wait wait) || wait.reason().isBlocked()) {
      return Optional.empty();
    }
    if (RollState.of(wait) instanceof RollState.Rolling(List<Integer> nodeIds)) {
      // Leave out the progress of those nodes, which would change this reason at every poll.
      return Optional.of("waits for " + PlannerMessageFormat.nodes(nodeIds) + " to be done");
    }
    return Optional.of("waits, because " + wait.reason().message());
  }

  /** Says why the search for the next batch did not pick a node that needs an action. */
  private String explainWhyPassedOver(NodeAssessment node) {
    List<String> reasons = new ArrayList<>(blockingRules(node));
    String deferral = search.deferred().get(node.nodeId());
    if (deferral != null) {
      reasons.add("waits, because " + deferral);
    }
    if (!reasons.isEmpty()) {
      return String.join(", and ", reasons);
    }
    if (!(decision instanceof RollDecision.Execute batch)) {
      return "is " + decision.message();
    }
    RollStage stage = batch.stage();
    if (NodeAssessment.ids(planner.batches().stages().candidatesFor(stage))
        .contains(node.nodeId())) {
      String limit = planner.batches().batchSelector().explainLimit(stage, batch.targets().size());
      return "is not in the next batch, because " + limit;
    }
    return "waits, because the roll must first " + stage.description();
  }

  private List<String> blockingRules(NodeAssessment node) {
    List<String> messages = new ArrayList<>();
    for (BlockedNode blocked : search.blocked()) {
      if (blocked.nodeId() == node.nodeId()) {
        messages.add(blocked.reason().message());
      }
    }
    return messages;
  }
}
