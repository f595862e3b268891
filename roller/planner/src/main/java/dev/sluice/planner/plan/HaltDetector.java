package dev.sluice.planner.plan;

import dev.sluice.planner.change.Failure;
import dev.sluice.planner.change.NodeChange;
import dev.sluice.planner.change.Restart;
import dev.sluice.planner.change.RestartReason;
import dev.sluice.planner.change.Steps;
import dev.sluice.planner.config.ConfigOperation;
import dev.sluice.planner.journal.NodeHistory;
import dev.sluice.planner.journal.RollHistory;
import dev.sluice.planner.model.HaltReason;
import dev.sluice.planner.model.NodeAssessment;
import dev.sluice.planner.model.NodeState;
import dev.sluice.planner.model.Remedy;
import dev.sluice.planner.model.RequiredAction;
import dev.sluice.planner.policy.RollPolicy;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/** Detects the conditions that halt a roll. */
public final class HaltDetector {

  private final List<NodeAssessment> nodes;
  private final RollHistory history;
  private final RollPolicy policy;

  HaltDetector(List<NodeAssessment> nodes, RollHistory history, RollPolicy policy) {

    this.nodes = nodes;
    this.history = history;
    this.policy = policy;
  }

  Optional<HaltReason> detect() {
    return checkFailedSteps()
        .or(() -> findFirst(this::checkRestartFailed))
        .or(() -> findFirst(this::checkRestartLoop))
        .or(() -> findFirst(this::checkRestartLimit))
        .or(() -> findFirst(this::checkNodeDown))
        .or(() -> findFirst(this::checkReconfigurationLimit));
  }

  private Optional<HaltReason> findFirst(
      java.util.function.Function<NodeAssessment, Optional<HaltReason>> check) {
    return nodes.stream().map(check).flatMap(Optional::stream).findFirst();
  }

  private Optional<HaltReason> checkFailedSteps() {
    SortedMap<Integer, String> failures = new TreeMap<>();
    for (NodeAssessment node : nodes) {
      if (node.change().steps().isFailed()) {
        failures.put(node.nodeId(), describeFailedStep(node));
      }
    }
    return failures.isEmpty()
        ? Optional.empty()
        : Optional.of(
            new HaltReason.StepsFailed(
                List.copyOf(failures.keySet()), List.copyOf(failures.values())));
  }

  private static String describeFailedStep(NodeAssessment node) {
    Steps steps = node.change().steps();
    String message = steps.describe(node.nodeId(), steps.error());
    if (!node.change().expectsDowntime()) {
      return message;
    }
    return message
        + "; node "
        + node.nodeId()
        + (node.state() instanceof NodeState.NotRunning
            ? " was left stopped"
            : " was stopped by this roll and is now " + node.state().message());
  }

  private Optional<HaltReason> checkRestartFailed(NodeAssessment node) {
    return node.change() instanceof NodeChange.Failed || (node.needsRepair() && isSkipped(node))
        ? Optional.of(restartFailure(node))
        : Optional.empty();
  }

  public static HaltReason.RestartFailed restartFailure(NodeAssessment node) {
    int id = node.nodeId();
    if (!(node.change() instanceof NodeChange.Failed failed)) {
      String cause =
          node.state() instanceof NodeState.Faulty(String defect)
              ? "failed verification: " + defect
              : "did not become ready after its change; it is " + node.state().message();
      return new HaltReason.RestartFailed(
          id, node.state(), Failure.Type.DEFECT, cause, List.of(new Remedy.SelectNode(id)));
    }
    Failure failure = failed.failure();
    List<Remedy> remedies =
        new ArrayList<>(
            switch (failure.type()) {
              case DEFECT ->
                  node.selected()
                      ? List.of(new Remedy.Correct(), new Remedy.Retry())
                      : List.of(new Remedy.SelectNode(id));
              case UNCONFIRMED -> List.of(new Remedy.Retry());
              case STORAGE_LOST -> List.of(new Remedy.RestoreStorage(id));
              case CHECK_MISSING, NOT_A_VOTER -> List.of(new Remedy.EndCause());
            });
    if (failure.isWaivable()) {
      remedies.add(new Remedy.Waive(List.of(failed.change().failureId(id))));
    }
    return new HaltReason.RestartFailed(
        id, node.state(), failure.type(), failure.cause(), remedies);
  }

  private Optional<HaltReason> checkRestartLoop(NodeAssessment node) {
    NodeHistory nodeHistory = history.forNode(node.nodeId());
    // A halt resets the attempts, after which the same reason may be tried once more.
    if (nodeHistory.attemptsAt(node).restarts().isEmpty()) {
      return Optional.empty();
    }
    Optional<Restart> lastRestart =
        node.hasPassed()
            ? nodeHistory.pendingRestart().or(nodeHistory::lastRestart)
            : nodeHistory.lastRestart();
    List<RestartReason> lastRestartReasons = lastRestart.map(Restart::reasons).orElse(List.of());
    if (isSkipped(node)
        || !(node.requiredAction()
            instanceof RequiredAction.Restart(List<RestartReason> reasons))) {
      return Optional.empty();
    }
    return reasons.stream()
        .filter(
            reason -> !node.isChanging() && lastRestartReasons.stream().anyMatch(reason::repeats))
        .findFirst()
        .map(
            reason ->
                node.state().isServing() || node.state() instanceof NodeState.Unknown
                    ? new HaltReason.RestartLoop(node.nodeId(), reason)
                    : new HaltReason.NodeDownAfterRestart(node.nodeId(), node.state()));
  }

  private Optional<HaltReason> checkRestartLimit(NodeAssessment node) {
    if (isSkipped(node)
        || node.isChanging()
        || !(node.requiredAction()
            instanceof RequiredAction.Restart(List<RestartReason> reasons))) {
      return Optional.empty();
    }
    Map<String, Integer> restarts = history.forNode(node.nodeId()).attemptsAt(node).restarts();
    return reasons.stream()
        .filter(reason -> restarts.getOrDefault(reason.kind(), 0) >= RollPolicy.MAX_ATTEMPTS)
        .findFirst()
        .map(
            reason ->
                new HaltReason.TooManyRestarts(
                    node.nodeId(), reason, restarts.getOrDefault(reason.kind(), 0)));
  }

  private Optional<HaltReason> checkNodeDown(NodeAssessment node) {
    boolean down = node.state() instanceof NodeState.NotRunning;
    boolean shouldHalt =
        down
            && !(node.requiredAction() instanceof RequiredAction.Restart)
            && !node.isChanging()
            && !isSkipped(node)
            && !policy.continueWithNodesDown();
    return shouldHalt
        ? Optional.of(new HaltReason.UpToDateNodeDown(node.nodeId(), node.state()))
        : Optional.empty();
  }

  private Optional<HaltReason> checkReconfigurationLimit(NodeAssessment node) {
    int attempts = history.forNode(node.nodeId()).attemptsAt(node).updates();
    if (isSkipped(node)
        || attempts < RollPolicy.MAX_ATTEMPTS
        || !(node.requiredAction()
            instanceof RequiredAction.Reconfigure(List<ConfigOperation> operations))) {
      return Optional.empty();
    }
    return Optional.of(
        new HaltReason.TooManyReconfigurations(
            node.nodeId(), operations.stream().map(ConfigOperation::key).toList(), attempts));
  }

  private boolean isSkipped(NodeAssessment node) {
    return policy.skippedNodes().contains(node.nodeId());
  }
}
