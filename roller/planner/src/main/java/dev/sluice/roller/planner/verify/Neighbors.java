// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.verify;

import dev.sluice.roller.planner.change.NodeChange;
import dev.sluice.roller.planner.journal.NodeHistory;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.snapshot.ClusterSnapshot;
import dev.sluice.roller.planner.snapshot.Hosts;
import dev.sluice.roller.planner.snapshot.PlatformStatus;
import java.util.List;
import java.util.Optional;

/**
 * The other nodes on a node's host, for which its canary and verify hook may have to wait. A hook
 * that connects to {host}:9092, for example, tests the broker even when it runs for the controller.
 */
public record Neighbors(int nodeId, ClusterSnapshot snapshot, RollHistory history, Hosts hosts) {

  /** Returns a neighbor that the roll is restarting, and that does not serve yet. */
  Optional<Integer> findStarting() {
    for (int otherId : ids()) {
      NodeHistory other = history.forNode(otherId);
      boolean isStarting =
          other.change() instanceof NodeChange.Applying
              || (other.change() instanceof NodeChange.Verifying
                  && !snapshot.servesRequests(otherId));
      if (other.hasPendingRestart() && isStarting) {
        return Optional.of(otherId);
      }
    }
    return Optional.empty();
  }

  /**
   * Returns a neighbor that must restart again, and can do so while this node is being verified. It
   * cannot if systemd would stop both nodes together.
   */
  public Optional<Integer> findAwaitingRestart() {
    for (int otherId : ids()) {
      NodeChange other = history.forNode(otherId).change();
      boolean restartsAlone =
          other instanceof NodeChange.AwaitingRepair
              || (other.startedDuringHook() && !hasDependents(nodeId));
      if (restartsAlone && !hasDependents(otherId)) {
        return Optional.of(otherId);
      }
    }
    return Optional.empty();
  }

  private boolean hasDependents(int id) {
    Optional<PlatformStatus.Unit> unit =
        snapshot.node(id).platform().toOptional().flatMap(PlatformStatus::unit);
    return unit.isPresent() && !unit.get().dependents().isEmpty();
  }

  /**
   * Returns the other nodes on the host. Returns none if one machine holds the whole cluster,
   * because every node would then be a neighbor.
   */
  private List<Integer> ids() {
    if (hosts.isSingleMachine()) {
      return List.of();
    }
    return hosts.nodesOnHostOf(nodeId).stream().filter(id -> id != nodeId).toList();
  }
}
