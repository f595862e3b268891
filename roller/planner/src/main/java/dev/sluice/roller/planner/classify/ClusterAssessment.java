// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.classify;

import dev.sluice.roller.planner.host.HostGroups;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.model.NodeAssessment;
import dev.sluice.roller.planner.policy.RollPolicy;
import dev.sluice.roller.planner.safety.QuorumSafety;
import dev.sluice.roller.planner.safety.SafetyChecks;
import dev.sluice.roller.planner.snapshot.ClusterSnapshot;
import dev.sluice.roller.planner.snapshot.Hosts;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * A snapshot with the state and required action of each node. Tracking the cluster's health and
 * planning the next step both begin here.
 *
 * @param snapshot lacks the observations that are too old, or that predate the last action
 * @param policy the policy for the roll's direction
 */
public record ClusterAssessment(
    ClusterSnapshot snapshot,
    RollHistory history,
    RollPolicy policy,
    List<NodeAssessment> nodes,
    Hosts hosts,
    HostGroups groups) {

  public static ClusterAssessment of(
      ClusterSnapshot observed, RollHistory history, RollPolicy configured) {
    RollPolicy policy = history.direction().adjust(configured);
    Instant cutoff = observed.now().minus(policy.timeouts().maxObservationAge());
    if (history.lastActionAt().isPresent()) {
      cutoff = Collections.max(List.of(cutoff, history.lastActionAt().get().plusNanos(1)));
    }
    ClusterSnapshot snapshot = observed.expireBefore(cutoff);
    Hosts hosts = Hosts.of(snapshot);
    List<NodeAssessment> nodes = new NodeClassifier(snapshot, history, policy, hosts).assess();
    var groups = new HostGroups(snapshot, history, policy, hosts, nodes);
    List<NodeAssessment> withHosts = nodes.stream().map(groups::withDueHostRestart).toList();
    return new ClusterAssessment(snapshot, history, policy, withHosts, hosts, groups);
  }

  /** Returns the rules for stopping these nodes. */
  public SafetyChecks safetyChecks() {
    SortedMap<Integer, NodeAssessment> byId = nodesById();
    return new SafetyChecks(
        snapshot, byId, new QuorumSafety(snapshot.quorum(), byId), policy, Set.of());
  }

  public SortedMap<Integer, NodeAssessment> nodesById() {
    SortedMap<Integer, NodeAssessment> byId = new TreeMap<>();
    nodes.forEach(node -> byId.put(node.nodeId(), node));
    return byId;
  }
}
