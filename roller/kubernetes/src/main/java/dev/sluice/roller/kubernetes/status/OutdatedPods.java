// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.kubernetes.status;

import dev.sluice.roller.kubernetes.model.PodInfo;
import dev.sluice.roller.kubernetes.model.PodSetSnapshot;
import dev.sluice.roller.kubernetes.observe.PodSnapshotReader;
import dev.sluice.roller.kubernetes.observe.PodStateMapper;
import dev.sluice.roller.planner.model.NodeAssessment;
import dev.sluice.roller.planner.model.RequiredAction;
import dev.sluice.roller.planner.model.RollDecision;
import dev.sluice.roller.planner.model.WaitReason;
import dev.sluice.roller.planner.snapshot.PlatformStatus;
import dev.sluice.roller.runtime.model.RollOutcome;
import dev.sluice.roller.runtime.status.RollStatusTracker;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Corrects the status that {@code roll serve} shows between two observations, so that it never
 * calls a pod up to date whose template has changed since.
 */
public final class OutdatedPods {
  private final PodSnapshotReader reader;

  public OutdatedPods(PodSnapshotReader reader) {
    this.reader = reader;
  }

  /** Asks Kubernetes, and may be called from any thread. */
  public RollStatusTracker.Status correct(RollStatusTracker.Status status) {
    List<NodeAssessment> nodes = new ArrayList<>(status.decision().nodes());
    Map<Integer, String> doubts =
        findDoubts(nodes.stream().filter(NodeAssessment::isUpToDate).toList());
    if (doubts.isEmpty()) {
      return status;
    }
    nodes.replaceAll(
        node -> {
          String doubt = doubts.get(node.nodeId());
          return doubt == null
              ? node
              : node.withRequiredAction(new RequiredAction.Undetermined(doubt));
        });
    RollDecision decision = withNodes(status.decision(), nodes, doubts.values().iterator().next());
    var outcome = status.outcome().filter(it -> !(it instanceof RollOutcome.Finished));
    return new RollStatusTracker.Status(
        decision, status.nodes(), status.report(), outcome, status.planSupplier());
  }

  /** Returns why nodes may no longer be up to date, by node ID. */
  private Map<Integer, String> findDoubts(List<NodeAssessment> upToDate) {
    Map<Integer, String> doubts = new TreeMap<>();
    if (upToDate.isEmpty()) {
      return doubts;
    }
    try {
      PodSetSnapshot snapshot = reader.readPodsAndOwners();
      for (NodeAssessment node : upToDate) {
        Optional<PodInfo> pod = snapshot.podOf(node.nodeId());
        if (pod.isPresent() && mayBeOutdated(pod.get(), snapshot)) {
          doubts.put(
              node.nodeId(),
              "the template of pod %s has changed since the last check"
                  .formatted(pod.get().name()));
        }
      }
    } catch (IOException e) {
      upToDate.forEach(node -> doubts.put(node.nodeId(), String.valueOf(e.getMessage())));
    }
    return doubts;
  }

  private boolean mayBeOutdated(PodInfo pod, PodSetSnapshot snapshot) {
    PlatformStatus current = PodStateMapper.toStatus(pod, snapshot, reader::firstSeen);
    // A StatefulSet has no update revision until Kubernetes has observed its latest generation.
    return current.isOutdated()
        || (pod.isOwnedByStatefulSet() && current.desiredRevision().isEmpty());
  }

  private static RollDecision withNodes(
      RollDecision decision, List<NodeAssessment> nodes, String doubt) {
    Instant time = decision.time();
    return switch (decision) {
      case RollDecision.Done _ ->
          new RollDecision.Wait(time, nodes, new WaitReason.WaitsForKubernetes(doubt));
      case RollDecision.Wait wait -> new RollDecision.Wait(time, nodes, wait.reason());
      case RollDecision.Halt halt ->
          new RollDecision.Halt(time, nodes, halt.reason(), halt.remedies());
      case RollDecision.Execute batch ->
          new RollDecision.Execute(
              time,
              nodes,
              batch.stage(),
              batch.targets(),
              batch.warnings(),
              batch.exempted(),
              batch.blocked());
    };
  }
}
