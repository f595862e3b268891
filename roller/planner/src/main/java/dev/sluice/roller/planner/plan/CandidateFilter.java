// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.plan;

import dev.sluice.roller.planner.change.Change;
import dev.sluice.roller.planner.change.NodeChange;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.model.NodeAssessment;
import dev.sluice.roller.planner.model.PlannerMessageFormat;
import dev.sluice.roller.planner.model.RollStage;
import dev.sluice.roller.planner.policy.RollPolicy;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Keeps a roll from changing another healthy node while it has unfinished work on other nodes.
 * These rules decide only whose turn it is. {@link ActionChecks} decides whether an action is safe.
 */
final class CandidateFilter {

  private final RollHistory history;
  private final List<NodeAssessment> awaitingRepair;
  private final Optional<NodeAssessment> retryingUpdate;
  private final List<NodeAssessment> withUnverifiedUpdate;
  private final List<NodeAssessment> withUnfinishedSteps;
  private final boolean stopWasTried;

  CandidateFilter(List<NodeAssessment> nodes, RollHistory history) {
    this.history = history;
    awaitingRepair = nodes.stream().filter(NodeAssessment::needsRepair).toList();
    // If several nodes have incomplete config updates, retry the node that was updated last. Only
    // that update can have broken its node without the roll noticing yet.
    retryingUpdate =
        nodes.stream().filter(this::isRetryingUpdate).max(Comparator.comparing(this::updateTime));
    withUnverifiedUpdate = nodes.stream().filter(this::hasUnverifiedUpdate).toList();
    withUnfinishedSteps = nodes.stream().filter(node -> !node.change().steps().isEmpty()).toList();
    stopWasTried = nodes.stream().anyMatch(node -> node.change().isRetryingStop());
  }

  /** Returns why a candidate of a stage must let other nodes go first, or empty if it need not. */
  Optional<String> findReasonToDefer(RollStage stage, NodeAssessment node) {
    boolean repairable = isBroken(node) && !node.isChanging();
    if (!history.blockingIncidents().isEmpty() && !repairable) {
      return Optional.of("only broken nodes are changed until the incidents are waived");
    }
    if (!awaitingRepair.isEmpty()) {
      return deferToRepairs(node);
    }
    if (retryingUpdate.isPresent()) {
      return deferToUpdateRetry(stage, node, retryingUpdate.get().nodeId());
    }
    if (!node.isReady()) {
      return Optional.empty(); // The remaining rules hold back only healthy nodes.
    }
    return deferToUnverifiedUpdates(stage, node).or(() -> deferToUnfinishedSteps(stage, node));
  }

  /** Returns why each deferred candidate of any stage has to wait, by node ID. */
  Map<Integer, String> reasonsToDefer(StageAssigner stages) {
    Map<Integer, String> reasons = new HashMap<>();
    for (RollStage stage : RollStage.values()) {
      for (NodeAssessment node : stages.candidatesFor(stage)) {
        findReasonToDefer(stage, node).ifPresent(reason -> reasons.put(node.nodeId(), reason));
      }
    }
    return reasons;
  }

  /** Returns whether the node is down, or has a bad change that the roll is allowed to repair. */
  static boolean isBroken(NodeAssessment node) {
    if (node.needsRepair() || node.isConfirmedDown()) {
      return true;
    }
    Optional<Change> pending = node.change().pending();
    return pending.isPresent() && pending.get().isUpdate() && pending.get().allowsRepair();
  }

  /** Repairs go first. Nodes that are down may start too, because a repair may depend on them. */
  private Optional<String> deferToRepairs(NodeAssessment node) {
    if (node.needsRepair() || node.isConfirmedDown()) {
      return Optional.empty();
    }
    return Optional.of(describe(awaitingRepair) + " must be repaired first");
  }

  /**
   * An incomplete config update may take effect and break its node at any time, so no other serving
   * node is changed while the update is being retried.
   */
  private static Optional<String> deferToUpdateRetry(
      RollStage stage, NodeAssessment node, int retryingId) {
    boolean isTheRetry = stage == RollStage.RECONFIGURE && node.nodeId() == retryingId;
    if (isTheRetry || node.isConfirmedDown()) {
      return Optional.empty();
    }
    return Optional.of("the config update of node " + retryingId + " must be retried first");
  }

  /**
   * If the roll has given up on a config update, the node restarts before other healthy nodes, so
   * that the node is verified before the config spreads.
   */
  private Optional<String> deferToUnverifiedUpdates(RollStage stage, NodeAssessment node) {
    if (withUnverifiedUpdate.isEmpty() || withUnverifiedUpdate.contains(node)) {
      return Optional.empty();
    }
    // The unverified node may be the active controller, which restarts after the other controllers.
    // Holding those controllers back would deadlock the roll.
    boolean restartsController = stage != RollStage.RECONFIGURE && node.isController();
    if (restartsController
        && withUnverifiedUpdate.stream().anyMatch(NodeAssessment::isController)) {
      return Optional.empty();
    }
    return Optional.of(
        describe(withUnverifiedUpdate) + " must restart first, after an incomplete config update");
  }

  /** A restart whose hooks or commands have begun is finished before another restart begins. */
  private Optional<String> deferToUnfinishedSteps(RollStage stage, NodeAssessment node) {
    if (withUnfinishedSteps.isEmpty() || node.change().steps().awaitsBatch()) {
      return Optional.empty();
    }
    // Dynamic config updates need not wait for another node's hooks. They do wait after a failed
    // stop command, because that node may have restarted with the change anyway, and has not been
    // checked.
    boolean mayRunUnverifiedChange = stopWasTried && history.direction().isForward();
    if (stage == RollStage.RECONFIGURE && !mayRunUnverifiedChange) {
      return Optional.empty();
    }
    return Optional.of("the maintenance of " + describe(withUnfinishedSteps) + " must end first");
  }

  /** Returns whether an incomplete update has attempts left, or makes the node fail a check. */
  private boolean isRetryingUpdate(NodeAssessment node) {
    if (!hasIncompleteUpdate(node)) {
      return false;
    }
    int attempts = history.forNode(node.nodeId()).attemptsAt(node).updates();
    boolean hasAttemptsLeft = node.selected() && attempts < RollPolicy.MAX_ATTEMPTS;
    return hasAttemptsLeft || node.failedCheck().isPresent();
  }

  /** Returns whether the node has an incomplete update, or is about to restart after one. */
  private boolean hasUnverifiedUpdate(NodeAssessment node) {
    if (!node.selected()) {
      return false;
    }
    if (node.change() instanceof NodeChange.Preparing(_, var earlierChange)) {
      return earlierChange.isPresent() && earlierChange.get().isUpdate();
    }
    return hasIncompleteUpdate(node);
  }

  /** Returns whether a config update was sent, and the node still lacks some of its values. */
  private boolean hasIncompleteUpdate(NodeAssessment node) {
    return history.forNode(node.nodeId()).hasPendingUpdate()
        && node.change() instanceof NodeChange.Applying
        && !node.isChanging();
  }

  private Instant updateTime(NodeAssessment node) {
    return history.forNode(node.nodeId()).change().pending().orElseThrow().since();
  }

  private static String describe(List<NodeAssessment> nodes) {
    return PlannerMessageFormat.nodes(NodeAssessment.ids(nodes));
  }
}
