// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.pod;

import dev.sluice.roller.planner.change.NodeChange;
import dev.sluice.roller.planner.journal.NodeHistory;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.model.Incident;
import dev.sluice.roller.planner.model.NodeAssessment;
import dev.sluice.roller.planner.model.RollDecision;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Which revisions of the Kafka pods have <em>proved themselves</em>. The eviction webhook lets a
 * drain move a serving pod only to such a revision. Kept from one roll to the next.
 *
 * <p>The name of a revision includes that of its StatefulSet, so a proof holds for one StatefulSet.
 *
 * @param proved the latest proofs, oldest first
 * @param running by node ID, the revision that the current roll last saw
 */
public record RevisionHistory(List<String> proved, SortedMap<Integer, String> running) {
  public static final RevisionHistory NONE = new RevisionHistory(List.of(), new TreeMap<>());

  private static final int MAX_PROOFS = 100;

  public RevisionHistory {
    proved = List.copyOf(proved.subList(Math.max(0, proved.size() - MAX_PROOFS), proved.size()));
    running = Collections.unmodifiableSortedMap(new TreeMap<>(running));
  }

  /**
   * Returns the history that includes what a decision has seen.
   *
   * @param history the history from which the decision was made
   */
  public RevisionHistory after(RollDecision decision, RollHistory history) {
    List<NodeAssessment> pods = withRevisions(decision);
    Set<String> nextProved = new LinkedHashSet<>(proved);
    nextProved.addAll(findServedBeforeRoll(pods));
    SortedMap<Integer, String> nextRunning = new TreeMap<>(running);
    for (NodeAssessment node : pods) {
      nextRunning.put(node.nodeId(), revisionOf(node));
      if (hasJustPassedTrial(node, history)) {
        nextProved.add(revisionOf(node));
      }
    }
    for (NodeAssessment node : pods) {
      if (mayHaveFailed(node, decision, history)) {
        nextProved.remove(revisionOf(node));
      }
    }
    if (decision instanceof RollDecision.Done) {
      nextRunning.clear();
    }
    return new RevisionHistory(List.copyOf(nextProved), nextRunning);
  }

  /** Describes each pod that has got another revision without the roll's doing, and its checks. */
  public List<String> findUnverifiedPods(RollDecision decision, RollHistory history) {
    List<String> clauses = new ArrayList<>();
    for (NodeAssessment node : withRevisions(decision)) {
      String revision = revisionOf(node);
      boolean moved = !running.getOrDefault(node.nodeId(), revision).equals(revision);
      if (moved && !history.forNode(node.nodeId()).hasPendingRestart()) {
        clauses.add(
            "node %d got revision %s because pod %s was evicted or deleted outside the roll; test the node with a client"
                .formatted(node.nodeId(), revision, node.pod().orElseThrow().name()));
      }
      boolean isFirstSight = !running.containsKey(node.nodeId());
      if (isFirstSight
          && !proved.contains(revision)
          && new UncheckedPods(decision.nodes(), history).contains(node)) {
        clauses.add(
            "node %d got revision %s because pod %s was replaced before the roll began, so it is only compared with the pods that still have the old revision; test the node with a client"
                .formatted(node.nodeId(), revision, node.pod().orElseThrow().name()));
      }
    }
    return clauses;
  }

  /**
   * Returns the revisions that an undo would return to: those that all pods of a StatefulSet have,
   * before the roll changes any of them. One serving pod would be no proof, because a deleted pod
   * comes back unchecked.
   */
  private static List<String> findServedBeforeRoll(List<NodeAssessment> pods) {
    Map<String, List<NodeAssessment>> byDesiredRevision = new TreeMap<>();
    for (NodeAssessment node : pods) {
      String desired = node.platform().orElseThrow().desiredRevision();
      byDesiredRevision.computeIfAbsent(desired, _ -> new ArrayList<>()).add(node);
    }
    List<String> revisions = new ArrayList<>();
    byDesiredRevision.forEach(
        (desired, set) -> {
          String revision = revisionOf(set.getFirst());
          boolean uniform = set.stream().allMatch(node -> revisionOf(node).equals(revision));
          boolean untouched =
              set.stream().allMatch(node -> node.change() instanceof NodeChange.Untouched);
          boolean serves = set.stream().anyMatch(NodeAssessment::isReady);
          if (uniform && untouched && serves && !revision.equals(desired)) {
            revisions.add(revision);
          }
        });
    return revisions;
  }

  /**
   * Returns whether the node has just passed the checks of a restart that tested its revision. The
   * checks compare the node with its state before the restart, so they show nothing if the node was
   * down then, or already had this revision. The repair of a failed node counts as a test.
   */
  private static boolean hasJustPassedTrial(NodeAssessment node, RollHistory history) {
    NodeHistory nodeHistory = history.forNode(node.nodeId());
    return node.hasPassed() && nodeHistory.hasPendingRestart() && nodeHistory.hasTriedRevision();
  }

  /**
   * Returns whether the node's revision may be faulty, and so must no longer count as proved. A
   * wrong yes is cheap: it only makes a drain wait for the roll.
   */
  private static boolean mayHaveFailed(
      NodeAssessment node, RollDecision decision, RollHistory history) {
    if (node.needsRepair()) {
      return node.platform().orElseThrow().isOutdated(); // The operator has corrected its revision.
    }
    // An unclean shutdown concerns the old process, so it is no evidence against the new revision.
    boolean harmWasSeen =
        history.blockingIncidents().stream()
            .anyMatch(incident -> incident.type() != Incident.Type.UNCLEAN_SHUTDOWN);
    if (harmWasSeen && history.forNode(node.nodeId()).isChangedByRoll()) {
      return true;
    }
    boolean haltsRollByBeingDown =
        decision instanceof RollDecision.Halt halt
            && halt.reason().nodeIds().contains(node.nodeId())
            && node.isConfirmedDown();
    return node.change() instanceof NodeChange.Failed || haltsRollByBeingDown;
  }

  private static List<NodeAssessment> withRevisions(RollDecision decision) {
    return decision.nodes().stream()
        .filter(node -> node.pod().isPresent() && !revisionOf(node).isEmpty())
        .toList();
  }

  private static String revisionOf(NodeAssessment node) {
    return node.platform().orElseThrow().runningRevision();
  }
}
