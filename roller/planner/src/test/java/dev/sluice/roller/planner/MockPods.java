// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner;

import dev.sluice.roller.planner.pod.EvictionApprovals;
import dev.sluice.roller.planner.pod.EvictionPlanner;
import dev.sluice.roller.planner.pod.PodReplacementRules;
import dev.sluice.roller.planner.pod.PodRollJournal;
import dev.sluice.roller.planner.policy.RollPolicy;
import dev.sluice.roller.planner.snapshot.ClusterSnapshot;
import dev.sluice.roller.planner.snapshot.NodeStatus;
import dev.sluice.roller.planner.snapshot.PlatformStatus;
import dev.sluice.roller.planner.snapshot.PodStatus;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.IntStream;

/** Lets the nodes of a {@link MockCluster} run in pods that Kubernetes can replace. */
final class MockPods {
  private MockPods() {}

  /** A pod whose process has exited is terminating. */
  static ClusterSnapshot asPods(ClusterSnapshot snapshot, boolean ordered) {
    return asPods(snapshot, ordered, false);
  }

  /** Makes the pods one StatefulSet, whose outdated pods lack a claim. */
  static ClusterSnapshot asPodsWithNewClaim(ClusterSnapshot snapshot) {
    return asPods(snapshot, false, true);
  }

  private static Optional<PodStatus.ClaimOrder> claimOrder(int id, ClusterSnapshot snapshot) {
    List<Integer> lowerIds =
        snapshot.nodes().keySet().stream()
            .filter(lower -> lower < id)
            .filter(
                lower -> snapshot.node(lower).platform().toOptional().orElseThrow().isOutdated())
            .toList();
    return Optional.of(new PodStatus.ClaimOrder(lowerIds, "a lower pod lacks a claim"))
        .filter(_ -> !lowerIds.isEmpty());
  }

  private static ClusterSnapshot asPods(
      ClusterSnapshot snapshot, boolean ordered, boolean newClaim) {
    var nodes = new TreeMap<>(snapshot.nodes());
    nodes.replaceAll(
        (id, node) -> {
          boolean exited =
              node.platform().toOptional().filter(PlatformStatus::isStopped).isPresent();
          var pod =
              new PodStatus(
                  "kafka-" + id,
                  node.platform()
                      .toOptional()
                      .filter(PlatformStatus::isRunning)
                      .map(PlatformStatus::since)
                      .orElse(Instant.EPOCH),
                  exited ? PodStatus.Phase.TERMINATING : PodStatus.Phase.SCHEDULED,
                  Optional.empty(),
                  Optional.empty(),
                  IntStream.range(0, ordered && node.isBroker() ? id : 0).boxed().toList(),
                  Optional.empty(),
                  newClaim ? claimOrder(id, snapshot) : Optional.empty(),
                  Optional.empty(),
                  Optional.empty(),
                  Optional.empty());
          return new NodeStatus(
              id,
              node.roles(),
              node.platform().map(status -> status.withPod(pod)),
              node.recovery(),
              node.responsive(),
              node.fenced(),
              node.configDiff(),
              node.server(),
              node.startupConfig(),
              node.checks(),
              node.host());
        });
    return new ClusterSnapshot(
        snapshot.now(),
        nodes,
        snapshot.quorum(),
        snapshot.partitions(),
        snapshot.reassignments(),
        snapshot.obstacles());
  }

  static Optional<String> findReasonToDeny(
      int nodeId, ClusterSnapshot cluster, PodRollJournal journal) {
    ClusterSnapshot snapshot = asPods(cluster, false);
    Map<Integer, PlatformStatus> pods = new TreeMap<>();
    snapshot
        .nodes()
        .forEach(
            (id, node) -> node.platform().toOptional().ifPresent(status -> pods.put(id, status)));
    return EvictionPlanner.findReasonToDeny(
        nodeId,
        EvictionApprovals.NONE,
        snapshot,
        new PodReplacementRules(pods, journal),
        RollPolicy.DEFAULT);
  }
}
