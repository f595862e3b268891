// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.plan;

import dev.sluice.roller.planner.change.Change;
import dev.sluice.roller.planner.change.Failure;
import dev.sluice.roller.planner.change.NodeChange;
import dev.sluice.roller.planner.change.Restart;
import dev.sluice.roller.planner.change.RestartReason;
import dev.sluice.roller.planner.change.Steps;
import dev.sluice.roller.planner.config.ConfigOperation;
import dev.sluice.roller.planner.journal.HostMaintenance;
import dev.sluice.roller.planner.journal.NodeHistory;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.model.HaltReason;
import dev.sluice.roller.planner.model.NodeAssessment;
import dev.sluice.roller.planner.model.NodeState;
import dev.sluice.roller.planner.model.PlannerMessageFormat;
import dev.sluice.roller.planner.model.Remedy;
import dev.sluice.roller.planner.model.RequiredAction;
import dev.sluice.roller.planner.pod.PodChecks;
import dev.sluice.roller.planner.policy.RollPolicy;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/** Detects the conditions that halt a roll. */
public record HaltDetector(List<NodeAssessment> nodes, RollHistory history, RollPolicy policy) {

  /** Returns the most important reason for which a node halts the roll, if there is one. */
  Optional<HaltReason> detect() {
    return checkFailedSteps()
        .or(() -> findFirst(this::checkRestartFailed))
        .or(() -> findFirstPresent(this::checkRestartLoop))
        .or(() -> findFirstPresent(this::checkRestartLimit))
        .or(() -> findFirstPresent(this::checkNodeDown))
        .or(() -> findFirst(this::checkReconfigurationLimit));
  }

  private Optional<HaltReason> findFirst(Function<NodeAssessment, Optional<HaltReason>> check) {
    for (NodeAssessment node : nodes) {
      Optional<HaltReason> reason = check.apply(node);
      if (reason.isPresent()) {
        return reason;
      }
    }
    return Optional.empty();
  }

  /**
   * Returns the first reason to halt, ignoring the pods that Kubernetes is expected to bring back,
   * as after a drain. Such a pod would look like a node that is still down after its restart.
   */
  private Optional<HaltReason> findFirstPresent(
      Function<NodeAssessment, Optional<HaltReason>> check) {
    return findFirst(node -> PodChecks.isAway(node) ? Optional.empty() : check.apply(node));
  }

  private Optional<HaltReason> checkFailedSteps() {
    List<NodeAssessment> failed =
        nodes.stream().filter(node -> node.change().steps().isFailed()).toList();
    if (failed.isEmpty()) {
      return Optional.empty();
    }
    List<String> messages = failed.stream().map(HaltDetector::describeFailedStep).toList();
    return Optional.of(new HaltReason.StepsFailed(NodeAssessment.ids(failed), messages));
  }

  private static String describeFailedStep(NodeAssessment node) {
    Steps steps = node.change().steps();
    String failure = steps.describe(node.nodeId(), steps.error());
    if (!node.change().expectsDowntime()) {
      return failure;
    }
    Optional<RestartReason.HostRestart> host = node.change().awaitedHost();
    boolean holdsOtherNodes =
        host.isPresent() && (host.get().reboots() || host.get().nodeIds().size() > 1);
    if (holdsOtherNodes && steps.current().affectsHost()) {
      return describeFailedHost(node, host.get(), failure);
    }
    if (node.state() instanceof NodeState.NotRunning) {
      return "%s; node %d was left stopped".formatted(failure, node.nodeId());
    }
    return "%s; node %d was stopped by this roll and is now %s"
        .formatted(failure, node.nodeId(), node.state().message());
  }

  /** Leads with what has become of the host, because that decides what the operator must do. */
  private static String describeFailedHost(
      NodeAssessment node, RestartReason.HostRestart host, String failure) {
    String stopped =
        "; this roll has stopped %s there".formatted(PlannerMessageFormat.nodes(host.nodeIds()));
    Restart restart = node.change().pending().flatMap(Change::restart).orElseThrow();
    if (restart.rebootRequest().isEmpty()) {
      return "on " + host.host() + ", " + failure + stopped;
    }
    if (node.state() instanceof NodeState.Unknown(String reason)) {
      return "%s has not come back from its reboot (%s)%s".formatted(host.host(), reason, stopped);
    }
    return host.host() + " still has its old boot ID: " + failure + stopped;
  }

  private Optional<HaltReason> checkRestartFailed(NodeAssessment node) {
    boolean excludedFromRepair = node.needsRepair() && !node.selected();
    if (node.change() instanceof NodeChange.Failed || excludedFromRepair) {
      return Optional.of(restartFailure(node));
    }
    return Optional.empty();
  }

  /** Describes a node that has failed its change, or that awaits a repair that it cannot get. */
  public static HaltReason.RestartFailed restartFailure(NodeAssessment node) {
    int nodeId = node.nodeId();
    NodeState state = node.state();
    if (node.change() instanceof NodeChange.Failed failed) {
      Failure failure = failed.failure();
      List<Remedy> remedies = remediesFor(node, failed);
      return new HaltReason.RestartFailed(nodeId, state, failure.type(), failure.cause(), remedies);
    }
    String cause = "did not become ready after its change; it is " + state.message();
    if (state instanceof NodeState.Faulty(String defect)) {
      cause = "failed verification: " + defect;
    }
    List<Remedy> remedies = List.of(new Remedy.SelectNode(nodeId));
    return new HaltReason.RestartFailed(nodeId, state, Failure.Type.DEFECT, cause, remedies);
  }

  private static List<Remedy> remediesFor(NodeAssessment node, NodeChange.Failed failed) {
    List<Remedy> remedies = new ArrayList<>();
    switch (failed.failure().type()) {
      case DEFECT -> {
        if (node.selected()) {
          remedies.add(new Remedy.Correct());
          remedies.add(new Remedy.Retry());
        } else {
          remedies.add(new Remedy.SelectNode(node.nodeId()));
        }
      }
      case UNCONFIRMED -> remedies.add(new Remedy.Retry());
      case STORAGE_LOST -> remedies.add(new Remedy.RestoreStorage(node.nodeId()));
      case CHECK_MISSING, NOT_A_VOTER, OVERRIDDEN -> remedies.add(new Remedy.EndCause());
    }
    for (Failure.Waiver waiver : failed.failure().waivers()) {
      remedies.add(new Remedy.Waive(List.of(waiver.id())));
    }
    return remedies;
  }

  /** Halts if a node has passed a restart, and needs another restart for the same reason. */
  private Optional<HaltReason> checkRestartLoop(NodeAssessment node) {
    NodeHistory nodeHistory = history.forNode(node.nodeId());
    Optional<Restart> lastRestart = nodeHistory.lastPassedRestart(node);
    // A retry resets the attempts, after which the same reason may be tried once more.
    boolean attemptsWereReset = nodeHistory.attemptsAt(node).restarts().isEmpty();
    if (lastRestart.isEmpty() || attemptsWereReset) {
      return Optional.empty();
    }
    if (node.state().isServing() && awaitsHookOrReboot(node, nodeHistory)) {
      return Optional.empty(); // The hook that the last restart left out may deploy the change.
    }
    for (RestartReason reason : reasonsForNextRestart(node)) {
      if (lastRestart.get().reasons().stream().anyMatch(reason::repeats)) {
        if (node.state().isServing() || node.state() instanceof NodeState.Unknown) {
          return Optional.of(new HaltReason.RestartLoop(node.nodeId(), reason));
        }
        return Optional.of(new HaltReason.NodeDownAfterRestart(node.nodeId(), node.state()));
      }
    }
    return Optional.empty();
  }

  private static boolean awaitsHookOrReboot(NodeAssessment node, NodeHistory nodeHistory) {
    Optional<RestartReason.HostRestart> host = node.requiredAction().hostRestart();
    boolean stepIsOwed =
        host.isPresent() && (host.get().reboots() || nodeHistory.host() != HostMaintenance.NONE);
    return stepIsOwed || node.change().startedDuringHook();
  }

  private Optional<HaltReason> checkRestartLimit(NodeAssessment node) {
    Map<String, Integer> attemptsByKind =
        history.forNode(node.nodeId()).attemptsAt(node).restarts();
    for (RestartReason reason : reasonsForNextRestart(node)) {
      int attempts = attemptsByKind.getOrDefault(reason.kind(), 0);
      if (attempts >= RollPolicy.MAX_ATTEMPTS) {
        return Optional.of(new HaltReason.TooManyRestarts(node.nodeId(), reason, attempts));
      }
    }
    return Optional.empty();
  }

  /** Returns why the roll would restart the node, or no reasons if it would not do so now. */
  private static List<RestartReason> reasonsForNextRestart(NodeAssessment node) {
    boolean mayRestart = node.selected() && !node.isChanging();
    if (mayRestart && node.requiredAction() instanceof RequiredAction.Restart(var reasons)) {
      return reasons;
    }
    return List.of();
  }

  /**
   * Halts if a node is down and has no pending change that could fix it. The desired state may be
   * what keeps the node down, and would then break the other nodes too.
   */
  private Optional<HaltReason> checkNodeDown(NodeAssessment node) {
    if (!node.selected() || policy.continueWithNodesDown()) {
      return Optional.empty();
    }
    boolean rollWillStartIt = node.needsRestart() || node.isChanging();
    if (node.state() instanceof NodeState.NotRunning && !rollWillStartIt) {
      return Optional.of(new HaltReason.UpToDateNodeDown(node.nodeId(), node.state()));
    }
    return Optional.empty();
  }

  private Optional<HaltReason> checkReconfigurationLimit(NodeAssessment node) {
    int attempts = history.forNode(node.nodeId()).attemptsAt(node).updates();
    if (!node.selected() || attempts < RollPolicy.MAX_ATTEMPTS) {
      return Optional.empty();
    }
    if (node.requiredAction() instanceof RequiredAction.Reconfigure(var operations)) {
      List<String> keys = operations.stream().map(ConfigOperation::key).toList();
      return Optional.of(new HaltReason.TooManyReconfigurations(node.nodeId(), keys, attempts));
    }
    return Optional.empty();
  }
}
