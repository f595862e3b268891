// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.session;

import dev.sluice.roller.planner.Planner;
import dev.sluice.roller.planner.change.MaintenanceStep;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.journal.RollRequest;
import dev.sluice.roller.planner.policy.RollPolicy;
import dev.sluice.roller.planner.snapshot.ClusterSnapshot;
import dev.sluice.roller.planner.snapshot.Hosts;
import dev.sluice.roller.planner.snapshot.PlatformStatus;
import dev.sluice.roller.runtime.model.RollNode;
import dev.sluice.roller.runtime.observe.ClusterObserver;
import dev.sluice.roller.runtime.observe.PlatformStatuses;
import dev.sluice.roller.runtime.platform.StepCommand;
import java.io.IOException;
import java.time.Clock;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Works out which nodes a roll includes, from {@code --node}, {@code --only-if} and their hosts.
 */
record NodeSelector(ClusterObserver.Context context, RollPolicy policy, Clock clock) {

  /**
   * Runs the command of {@code --only-if}, and returns the nodes that need the roll.
   *
   * @param inherited its failed and unchecked nodes are selected whatever the command says
   */
  Set<Integer> askHosts(StepCommand condition, RollRequest request, RollHistory inherited)
      throws IOException, InterruptedException {
    Hosts hosts = hostsOf(readStatuses());
    Map<List<Integer>, List<RollNode>> nodesByHost = new LinkedHashMap<>();
    for (RollNode node : context.nodes()) {
      if (request.includes(node.id()) && !policy.skippedNodes().contains(node.id())) {
        nodesByHost
            .computeIfAbsent(hosts.nodesOnHostOf(node.id()), _ -> new ArrayList<>())
            .add(node);
      }
    }

    Set<Integer> selectedIds =
        new TreeSet<>(context.platform().selectNodes(condition, nodesByHost.values()));
    // The host of an unmanaged node cannot be asked, so the roll must not succeed without it.
    Stream.concat(
            inherited.unresolvedNodeIds().stream(), context.unmanagedNodes().keySet().stream())
        .filter(request::includes)
        .forEach(selectedIds::add);
    return selectedIds;
  }

  /**
   * Adds the nodes that must restart together with the included ones. The journal keeps the request
   * without them, so that the same command resumes the roll.
   */
  RollRequest withWholeHosts(RollRequest request, RollHistory history) throws InterruptedException {
    if (request.includesAll() || !history.steps().contains(MaintenanceStep.STOP)) {
      return request;
    }
    Set<Integer> nodeIds = new TreeSet<>(request.selection().orElse(request.nodeIds()));
    for (int id : List.copyOf(nodeIds)) {
      // A host that is away reports no boot ID, but the journal knows its nodes.
      nodeIds.addAll(history.forNode(id).restartedWith());
    }
    if (mayTakeOtherNodes(nodeIds, history)) {
      try (var observer = new ClusterObserver(context, clock)) {
        ClusterSnapshot snapshot = observer.observe(history, policy).snapshot();
        nodeIds = Planner.withWholeHosts(nodeIds, snapshot, history, policy);
      }
    }
    return request.withSelection(nodeIds);
  }

  /** Spares most rolls an observation of all partitions. */
  private boolean mayTakeOtherNodes(Set<Integer> nodeIds, RollHistory history)
      throws InterruptedException {
    Map<Integer, PlatformStatus> statuses = readStatuses();
    boolean unitsHaveDependents =
        statuses.values().stream()
            .flatMap(status -> status.unit().stream())
            .anyMatch(unit -> !unit.dependents().isEmpty());
    if (!unitsHaveDependents && history.steps().stream().noneMatch(MaintenanceStep::affectsHost)) {
      return false;
    }
    Hosts hosts = hostsOf(statuses);
    return nodeIds.stream().anyMatch(id -> !nodeIds.containsAll(hosts.nodesOnHostOf(id)));
  }

  private Map<Integer, PlatformStatus> readStatuses() throws InterruptedException {
    return PlatformStatuses.read(context.platform(), context.nodes(), context.timeout());
  }

  /** Groups the nodes by their boot IDs, and those without a status by the names of their hosts. */
  Hosts hostsOf(Map<Integer, PlatformStatus> statuses) {
    SortedMap<Integer, Hosts.Location> locations = new TreeMap<>();
    for (RollNode node : context.nodes()) {
      Optional<String> bootId =
          Optional.ofNullable(statuses.get(node.id())).flatMap(PlatformStatus::bootId);
      locations.put(node.id(), new Hosts.Location(context.platform().hostOf(node), bootId));
    }
    return new Hosts(locations);
  }
}
