// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.model;

import dev.sluice.roller.planner.change.NodeChange;
import java.util.ArrayList;
import java.util.List;

/**
 * The IDs of a roll's nodes, by how far each node has come. A node that the roll has not changed
 * and does not need to change is in no list.
 *
 * @param done the nodes that have passed their checks and need no further change
 */
public record RollProgress(
    List<Integer> done, List<Integer> inProgress, List<Integer> failed, List<Integer> remaining) {

  public RollProgress {
    done = List.copyOf(done);
    inProgress = List.copyOf(inProgress);
    failed = List.copyOf(failed);
    remaining = List.copyOf(remaining);
  }

  public static RollProgress of(List<NodeAssessment> nodes) {
    List<Integer> done = new ArrayList<>();
    List<Integer> inProgress = new ArrayList<>();
    List<Integer> failed = new ArrayList<>();
    List<Integer> remaining = new ArrayList<>();
    for (NodeAssessment node : nodes) {
      int id = node.nodeId();
      switch (node.change()) {
        case NodeChange.Untouched _ -> {
          if (node.selected() && !node.isUpToDate()) {
            remaining.add(id);
          }
        }
        case NodeChange.Accepted _ -> {
          // A node that has passed a config update may still need a restart.
          if (node.selected() && (node.needsRestart() || node.needsConfigUpdate())) {
            remaining.add(id);
          } else {
            done.add(id);
          }
        }
        case NodeChange.Failed _, NodeChange.AwaitingRepair _ -> failed.add(id);
        case NodeChange.Preparing _,
            NodeChange.Applying _,
            NodeChange.Verifying _,
            NodeChange.Finishing _ ->
            inProgress.add(id);
      }
    }
    return new RollProgress(done, inProgress, failed, remaining);
  }
}
