// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.journal;

import dev.sluice.roller.planner.model.Incident;
import dev.sluice.roller.planner.snapshot.PartitionTable;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * The trouble that this run has seen. It is not journaled, because a later run cannot know what
 * happened while no roller was watching.
 *
 * @param partitions the partitions at the latest observation that could describe them
 * @param disturbedAt by node ID, when the node last may have made the canary or the verify hook
 *     fail for another node
 * @param quorumDownAt when the metadata quorum was last down because of voters that the roll was
 *     not changing
 * @param unrelated the problems in which the roll had no part, for the operator to read; at most
 *     {@link #MAX_UNRELATED}
 */
public record RecentTrouble(
    PartitionTable partitions,
    Map<Integer, Instant> disturbedAt,
    Optional<Instant> quorumDownAt,
    List<Incident> unrelated) {

  public static final RecentTrouble NONE =
      new RecentTrouble(PartitionTable.EMPTY, Map.of(), Optional.empty(), List.of());

  public static final int MAX_UNRELATED = 20;

  /** Returns the IDs of the nodes that may have made clients fail after a time. */
  public Set<Integer> nodesDisturbedAfter(Instant time) {
    Set<Integer> ids = new TreeSet<>(disturbedAt.keySet());
    ids.removeIf(id -> !disturbedAt.getOrDefault(id, time).isAfter(time));
    return ids;
  }

  public boolean wasQuorumDownAfter(Instant time) {
    return quorumDownAt.isPresent() && quorumDownAt.get().isAfter(time);
  }
}
