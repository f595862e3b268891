// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.pod;

import dev.sluice.roller.planner.change.NodeChange;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.journal.UnfinishedRoll;
import dev.sluice.roller.planner.model.Incident;
import dev.sluice.roller.planner.model.PlannerMessageFormat;
import dev.sluice.roller.planner.snapshot.OtherRoll;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/** What the eviction webhook has read of the rolls' journal. */
public sealed interface PodRollJournal {

  /** Sluice runs only as a webhook, and no roll has left a journal. */
  record Absent() implements PodRollJournal {}

  record Unreadable(String reason) implements PodRollJournal {}

  /**
   * The journal of a Sluice that rolls the cluster, or has rolled it.
   *
   * @param standstill why the roll does not go on, as a clause such as "the roll is paused"
   */
  record Read(RevisionHistory revisions, Optional<UnfinishedRoll> roll, Optional<String> standstill)
      implements PodRollJournal {}

  /** Returns the history of the unfinished roll, which is empty if no such roll is known. */
  default RollHistory history() {
    if (this instanceof Read read && read.roll().isPresent()) {
      return read.roll().get().history();
    }
    return RollHistory.EMPTY;
  }

  /**
   * Returns the roll that keeps a node's pod from being evicted, if there is one. The pod's
   * revision and configuration do not matter here, because Sluice cannot see every change. For
   * example, it does not compare the files of every mounted volume.
   *
   * @param podNames the names of the pods, by node ID
   */
  default Optional<OtherRoll> findUnresolvedRoll(int nodeId, Map<Integer, String> podNames) {
    if (this instanceof Unreadable(String reason)) {
      String description = "a roll may be unfinished, and its journal cannot be read: " + reason;
      return Optional.of(new OtherRoll.MayBeUnresolved(description, Set.of()));
    }
    if (!(this instanceof Read read) || read.roll().isEmpty()) {
      return Optional.empty();
    }

    Set<Integer> failedIds = new TreeSet<>();
    List<String> problems = new ArrayList<>();
    for (var entry : history().nodes().entrySet()) {
      int id = entry.getKey();
      NodeChange change = entry.getValue().change();
      String pod =
          podNames.containsKey(id)
              ? "pod %s (node %d)".formatted(podNames.get(id), id)
              : "node " + id;
      if (entry.getValue().hasFailed() || change instanceof NodeChange.AwaitingRepair) {
        failedIds.add(id);
        problems.addFirst(pod + " has failed its checks");
      } else if (id != nodeId && change.unaccepted().isPresent()) {
        problems.add(pod + " has not passed its checks yet");
      }
    }
    for (Incident incident : history().health().incidents()) {
      // An unclean shutdown concerns the old process, so it is no evidence against the change.
      if (incident.type() != Incident.Type.UNCLEAN_SHUTDOWN) {
        problems.add(incident.message());
      }
    }
    if (problems.isEmpty()) {
      return Optional.empty();
    }

    String description =
        "it could come back with a change of the %s, in which %s. The wait ends when the roll has verified that change or its undo, or when you waive the failure"
            .formatted(
                read.roll().get().request().describe(),
                PlannerMessageFormat.firstOf(problems, "; ", 2, problems.size()));
    if (read.standstill().isPresent()) {
      description += ". For now, " + read.standstill().get();
    }
    return Optional.of(new OtherRoll.MayBeUnresolved(description, failedIds));
  }
}
