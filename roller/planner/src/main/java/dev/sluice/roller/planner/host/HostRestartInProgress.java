// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.host;

import dev.sluice.roller.planner.change.Change;
import dev.sluice.roller.planner.change.MaintenanceStep;
import dev.sluice.roller.planner.change.NodeEvent;
import dev.sluice.roller.planner.change.Restart;
import dev.sluice.roller.planner.change.RestartReason.HostRestart;
import dev.sluice.roller.planner.change.StepResult;
import dev.sluice.roller.planner.change.Steps;
import dev.sluice.roller.planner.journal.HostMaintenance;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.model.BlockedNode;
import dev.sluice.roller.planner.model.NodeAssessment;
import dev.sluice.roller.planner.model.PlannerMessageFormat;
import dev.sluice.roller.planner.policy.RollTimeouts;
import dev.sluice.roller.planner.snapshot.ClusterSnapshot;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * One observation of a group of nodes that a batch has begun to restart together.
 *
 * <p>The brokers stop first, and then the controllers. Each distinct whileStopped command then runs
 * once, one after another. In a roll that reboots hosts, the <em>owner</em>, which is the first of
 * the nodes, then runs the reboot command. After that, every node goes on to its start.
 *
 * <p>If one node cannot be stopped, or runs again too early, the remaining commands are
 * <em>postponed</em>: the stopped nodes are started, and the host waits for another batch. A hook
 * or the reboot command therefore begins only while every node of the group is seen to be stopped.
 */
public final class HostRestartInProgress {
  private final HostRestart host;
  private final HostChecks checks;
  private final ClusterSnapshot snapshot;
  private final RollHistory history;
  private final RollTimeouts timeouts;
  private final Instant now;

  /** The nodes of the group that are being stopped or held stopped, in the group's order. */
  private final List<NodeAssessment> waiting = new ArrayList<>();

  /** Observes the group of a node whose restart has steps left. */
  public HostRestartInProgress(
      NodeAssessment node, List<NodeAssessment> allNodes, HostGroups groups, HostChecks checks) {
    this.checks = checks;
    this.snapshot = groups.snapshot();
    this.history = groups.history();
    this.timeouts = groups.policy().timeouts();
    this.now = snapshot.now();

    Optional<HostRestart> begun =
        node.change().pending().flatMap(Change::restart).flatMap(Restart::hostRestart);
    int id = node.nodeId();
    this.host =
        begun.orElse(new HostRestart(groups.hosts().describeHostOf(id), List.of(id), List.of()));
    if (begun.isEmpty()) {
      waiting.add(node);
      return;
    }
    allNodes.stream()
        .filter(other -> other.change().awaitedHost().equals(begun))
        .forEach(waiting::add);
    waiting.sort(Comparator.comparingInt(other -> host.nodeIds().indexOf(other.nodeId())));
  }

  public List<NodeAssessment> waitingNodes() {
    return waiting;
  }

  /**
   * Returns whether a node of the group is being stopped, which could take down one that starts.
   */
  public boolean isStopping() {
    return waiting.stream().anyMatch(HostRestartInProgress::isStopping);
  }

  /**
   * Returns whether the node only waits for another node's hook or reboot command, which runs or
   * has failed.
   */
  public static boolean waitsForOtherNode(NodeAssessment node, List<NodeAssessment> allNodes) {
    Optional<HostRestart> host = node.change().awaitedHost();
    if (host.isEmpty() || node.change().steps().status() != Steps.Status.PENDING) {
      return false;
    }
    return allNodes.stream()
        .anyMatch(other -> other.change().awaitedHost().equals(host) && holdsHost(other));
  }

  private static boolean holdsHost(NodeAssessment node) {
    Steps steps = node.change().steps();
    return steps.current().affectsHost() && (steps.isRunning() || steps.isFailed());
  }

  /** Stops a controller once the brokers are down, if the cluster can still spare it. */
  public Optional<NodeEvent> stopController(NodeAssessment controller) {
    Optional<String> dropout = findDropout();
    if (dropout.isPresent()) {
      return postpone(dropout.get());
    }
    if (waiting.stream().anyMatch(node -> !node.isController() && isStopping(node))) {
      return Optional.empty();
    }

    List<BlockedNode> blocked = checks.checkDelayedStop(controller, host);
    if (blocked.isEmpty()) {
      return Optional.of(new NodeEvent.StepStarted(now));
    }
    // The brokers are down meanwhile, so outlast only a short disturbance, such as an election.
    if (hasWaitedFor(timeouts.checkTimeout())) {
      return postpone(BlockedNode.summarize(blocked));
    }
    return Optional.empty();
  }

  /**
   * Advances a node that is at its whileStopped hook or at the reboot. Returns empty if it must
   * wait.
   */
  public Optional<NodeEvent> advance(NodeAssessment node) {
    if (node.change().steps().current() == MaintenanceStep.REBOOT && hasRebooted()) {
      // The command's status proves nothing, because the host may have closed its connection.
      return Optional.of(new NodeEvent.HostRebooted(now));
    }
    if (isStopping() || waiting.stream().anyMatch(HostRestartInProgress::holdsHost)) {
      return Optional.empty();
    }
    if (history.rebootsHosts() && !host.reboots()) {
      return postpone("the node was not stopped as part of a reboot");
    }

    List<NodeAssessment> owingHook = waiting.stream().filter(this::owesHook).toList();
    for (NodeAssessment other : owingHook) {
      Optional<StepResult> shared = findSharedHook(other.nodeId());
      if (shared.isPresent()) {
        return other.nodeId() == node.nodeId()
            ? Optional.of(new NodeEvent.StepEnded(now, shared.get()))
            : Optional.empty();
      }
    }
    if (isAtHook(node) && owingHook.isEmpty() && !hasPostponedHook()) {
      return leaveHook(node);
    }

    Optional<String> obstacle = findDropout().or(this::findStartedNode);
    if (obstacle.isPresent()) {
      return postpone(obstacle.get());
    }
    int nextId = owingHook.isEmpty() ? host.ownerId() : owingHook.getFirst().nodeId();
    return nextId == node.nodeId() ? runCommand(node) : Optional.empty();
  }

  /**
   * Returns that a node's hook need not run, if the same command has succeeded for another node.
   */
  private Optional<StepResult> findSharedHook(int nodeId) {
    if (maintenanceOf(nodeId) == HostMaintenance.HOOK_FAILED) {
      return Optional.empty(); // The operator has since changed the command.
    }
    for (int otherId : host.nodeIds()) {
      if (maintenanceOf(otherId) == HostMaintenance.HOOK_DONE
          && history.hookCommands().areSame(MaintenanceStep.WHILE_STOPPED, nodeId, otherId)) {
        return Optional.of(new StepResult.Shared(otherId));
      }
    }
    return Optional.empty();
  }

  /** Returns whether a node of the group was started without its hook. */
  private boolean hasPostponedHook() {
    List<Integer> otherIds = new ArrayList<>(host.nodeIds());
    otherIds.removeAll(NodeAssessment.ids(waiting));
    return otherIds.stream().anyMatch(id -> maintenanceOf(id) == HostMaintenance.POSTPONED);
  }

  /**
   * Lets a node go on after the last hook. This is the first observation of the node since then, so
   * a process that runs now may have read its files too early. A reboot replaces such a process
   * anyway.
   */
  private Optional<NodeEvent> leaveHook(NodeAssessment node) {
    ObservedProcess process = process(node);
    if (host.reboots() || process == ObservedProcess.STOPPED) {
      return Optional.of(new NodeEvent.HostHooksEnded(now));
    }
    if (process == ObservedProcess.REPLACED) {
      return Optional.of(
          new NodeEvent.StartedDuringHook(now, node.processStartedAt().orElseThrow()));
    }
    return process.awaitStop(node, timeouts, now);
  }

  /** Runs the node's hook or the reboot command, once all nodes are seen to be stopped. */
  private Optional<NodeEvent> runCommand(NodeAssessment node) {
    if (process(node) != ObservedProcess.STOPPED) {
      return process(node).awaitStop(node, timeouts, now);
    }
    for (NodeAssessment other : waiting) {
      if (process(other) != ObservedProcess.STOPPED) {
        if (hasWaitedFor(timeouts.restartProgressTimeout())) {
          return postpone("node " + other.nodeId() + " was not seen stopped");
        }
        return Optional.empty();
      }
    }
    if (isAtHook(node)) {
      return Optional.of(new NodeEvent.StepStarted(now));
    }
    if (waiting.stream().anyMatch(HostRestartInProgress::isAtHook)) {
      return Optional.empty();
    }

    Optional<String> bootId = snapshot.node(node.nodeId()).bootId();
    if (bootId.isEmpty()) {
      var result = new StepResult.Failed("cannot run because the status command printed no bootId");
      return Optional.of(new NodeEvent.StepEnded(now, result));
    }
    return Optional.of(new NodeEvent.RebootBegan(now, bootId.get()));
  }

  /**
   * Returns whether the host has a new boot ID. The old ID is noted only after the hook has
   * succeeded, so a reboot by hand after a failed hook does not count.
   */
  private boolean hasRebooted() {
    if (host.nodeIds().stream().anyMatch(id -> maintenanceOf(id) == HostMaintenance.REBOOTED)) {
      return true;
    }
    Optional<Restart.RebootRequest> request =
        history.forNode(host.ownerId()).pendingRestart().flatMap(Restart::rebootRequest);
    if (request.isEmpty()) {
      return false;
    }
    for (NodeAssessment node : waiting) {
      Optional<String> bootId = snapshot.node(node.nodeId()).bootId();
      if (bootId.isPresent() && !bootId.get().equals(request.get().bootId())) {
        return true;
      }
    }
    return false;
  }

  /** Describes a node that is no longer held stopped, as after its stop has failed. */
  private Optional<String> findDropout() {
    List<Integer> missingIds = new ArrayList<>(host.nodeIds());
    missingIds.removeAll(NodeAssessment.ids(waiting));
    if (missingIds.isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(
        PlannerMessageFormat.nodes(missingIds)
            + " on the same host could not be stopped or kept stopped");
  }

  private Optional<String> findStartedNode() {
    for (NodeAssessment node : waiting) {
      if (process(node) == ObservedProcess.REPLACED) {
        String starter =
            host.hasHook() ? "by the whileStopped hook or outside this roll" : "outside this roll";
        return Optional.of("node " + node.nodeId() + " was started " + starter);
      }
    }
    return Optional.empty();
  }

  /** Returns whether no node of the group has finished a step for the given time. */
  private boolean hasWaitedFor(Duration timeout) {
    Instant cutoff = now.minus(timeout);
    return waiting.stream()
        .noneMatch(node -> node.change().progress().progressAt().isAfter(cutoff));
  }

  private boolean owesHook(NodeAssessment node) {
    return isAtHook(node) && maintenanceOf(node.nodeId()) != HostMaintenance.HOOK_DONE;
  }

  private static boolean isAtHook(NodeAssessment node) {
    return node.change().steps().current() == MaintenanceStep.WHILE_STOPPED;
  }

  private static boolean isStopping(NodeAssessment node) {
    return node.change().steps().current().stopsNode();
  }

  private HostMaintenance maintenanceOf(int nodeId) {
    return history.forNode(nodeId).host();
  }

  private ObservedProcess process(NodeAssessment node) {
    return ObservedProcess.of(node, snapshot);
  }

  private Optional<NodeEvent> postpone(String reason) {
    return Optional.of(new NodeEvent.StepEnded(now, new StepResult.Postponed(reason)));
  }
}
