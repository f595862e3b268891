// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.journal;

import dev.sluice.roller.planner.change.HookCommands;
import dev.sluice.roller.planner.change.MaintenanceStep;
import dev.sluice.roller.planner.change.NodeEvent;
import dev.sluice.roller.planner.change.StepResult;
import dev.sluice.roller.planner.change.Steps;
import dev.sluice.roller.planner.model.PlannerMessageFormat;
import dev.sluice.roller.planner.snapshot.Hosts;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Remembers the hooks with which a roll has restarted each node, and finds the nodes that have had
 * other hooks than those of the current run. A resumed roll restarts no node twice, so such a node
 * would silently miss a new or corrected hook. Here, {@code --reboot} counts as a hook.
 */
public final class HookDigests {

  private HookDigests() {}

  /** Returns a node's digests once its restart has begun, with its beforeStop hook or its stop. */
  static Map<MaintenanceStep, String> afterRestartBegan(RollHistory history, int nodeId) {
    Map<MaintenanceStep, String> digests = new TreeMap<>(history.forNode(nodeId).hookDigests());
    for (var current : history.hookCommands().digestsOf(nodeId).entrySet()) {
      // A second restart may skip a hook, so only a run of the hook replaces its digest.
      if (!digests.containsKey(current.getKey())
          || current.getValue().equals(HookCommands.NO_COMMAND)) {
        digests.put(current.getKey(), current.getValue());
      }
    }
    return digests;
  }

  /**
   * Returns a node's digests after an event.
   *
   * @param history the history before the event
   */
  static Map<MaintenanceStep, String> after(RollHistory history, int nodeId, NodeEvent event) {
    NodeHistory node = history.forNode(nodeId);
    Steps steps = node.change().steps();
    Map<MaintenanceStep, String> current = history.hookCommands().digestsOf(nodeId);
    Map<MaintenanceStep, String> digests = new TreeMap<>(node.hookDigests());
    switch (event) {
      case NodeEvent.HookBegan _ -> {
        digests.putAll(afterRestartBegan(history, nodeId));
        copy(MaintenanceStep.BEFORE_STOP, current, digests);
      }
      case NodeEvent.StepStarted _ -> copy(steps.current(), current, digests);
      case NodeEvent.HostRebooted _ -> copy(MaintenanceStep.REBOOT, current, digests);
      case NodeEvent.StepEnded(_, StepResult.Shared(int otherId)) ->
          copy(steps.current(), history.forNode(otherId).hookDigests(), digests);
      // A failed hook runs again, so the operator may correct it.
      case NodeEvent.StepEnded(_, StepResult.Failed _) ->
          digests.keySet().removeAll(correctableWith(steps.current()));
      default -> {}
    }
    return digests;
  }

  private static void copy(
      MaintenanceStep step, Map<MaintenanceStep, String> from, Map<MaintenanceStep, String> to) {
    if (from.containsKey(step)) {
      to.put(step, from.get(step));
    }
  }

  /**
   * Returns the steps that the operator may change after a step has failed. A whileStopped hook can
   * fail by rebooting its host, and the operator then moves the reboot to {@code --reboot}.
   */
  private static Set<MaintenanceStep> correctableWith(MaintenanceStep failedStep) {
    if (failedStep == MaintenanceStep.WHILE_STOPPED) {
      return Set.of(MaintenanceStep.WHILE_STOPPED, MaintenanceStep.REBOOT);
    }
    return Set.of(failedStep);
  }

  /**
   * Returns, for each hook of the run, the nodes that were restarted with another one or without
   * it.
   */
  public static SortedMap<MaintenanceStep, SortedSet<Integer>> findDifferences(
      RollHistory history) {
    SortedMap<MaintenanceStep, SortedSet<Integer>> nodeIdsByHook = new TreeMap<>();
    for (int nodeId : history.nodes().keySet()) {
      Map<MaintenanceStep, String> current = history.hookCommands().digestsOf(nodeId);
      for (var journaled : history.forNode(nodeId).hookDigests().entrySet()) {
        String digest = current.get(journaled.getKey());
        if (digest != null && !digest.equals(journaled.getValue())) {
          nodeIdsByHook.computeIfAbsent(journaled.getKey(), _ -> new TreeSet<>()).add(nodeId);
        }
      }
    }
    return nodeIdsByHook;
  }

  /**
   * Like {@link #findDifferences}, but without the correction of a hook on the host where it has
   * failed.
   */
  public static SortedMap<MaintenanceStep, SortedSet<Integer>> findUnexpectedDifferences(
      RollHistory history, Hosts hosts) {
    SortedMap<MaintenanceStep, SortedSet<Integer>> nodeIdsByHook = findDifferences(history);
    for (int nodeId : history.nodes().keySet()) {
      NodeHistory node = history.forNode(nodeId);
      Set<Integer> hostIds = new TreeSet<>(node.restartedWith());
      if (!hosts.isSingleMachine()) {
        hostIds.addAll(hosts.nodesOnHostOf(nodeId));
      }
      for (MaintenanceStep hook : findCorrectable(node)) {
        nodeIdsByHook.getOrDefault(hook, new TreeSet<>()).removeAll(hostIds);
      }
    }
    nodeIdsByHook.values().removeIf(Set::isEmpty);
    return nodeIdsByHook;
  }

  /** Returns the hooks that have failed on the node, and have not run since. */
  private static Set<MaintenanceStep> findCorrectable(NodeHistory node) {
    Set<MaintenanceStep> hooks = new TreeSet<>();
    if (!node.hookDigests().isEmpty()) {
      hooks.addAll(HookCommands.DIGESTED_STEPS);
      hooks.removeAll(node.hookDigests().keySet());
    }
    return hooks;
  }

  /** Returns whether all nodes have had the same hooks, and none of those hooks has failed. */
  public static boolean areUniform(RollHistory history) {
    List<Map<MaintenanceStep, String>> distinct =
        history.nodes().values().stream()
            .map(NodeHistory::hookDigests)
            .filter(digests -> !digests.isEmpty())
            .distinct()
            .toList();
    return distinct.size() == 1 && distinct.getFirst().size() == HookCommands.DIGESTED_STEPS.size();
  }

  /** Describes differences, in one clause for each hook. */
  public static List<String> describe(
      SortedMap<MaintenanceStep, SortedSet<Integer>> differences, RollHistory history) {
    List<String> clauses = new ArrayList<>();
    for (var difference : differences.entrySet()) {
      MaintenanceStep step = difference.getKey();
      String hook = step == MaintenanceStep.REBOOT ? "--reboot" : "the " + step.description();
      String nodes = PlannerMessageFormat.nodes(difference.getValue());
      if (history.steps().contains(step)) {
        clauses.add(
            "%s of this run was not applied to %s, whose restart began in an earlier run"
                .formatted(hook, nodes));
      } else {
        clauses.add(
            "%s of an earlier run applied to %s, but this run lacks it".formatted(hook, nodes));
      }
    }
    return clauses;
  }
}
