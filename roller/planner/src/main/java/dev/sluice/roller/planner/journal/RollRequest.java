// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.journal;

import dev.sluice.roller.planner.model.PlannerMessageFormat;
import java.time.Instant;
import java.util.Collections;
import java.util.Optional;
import java.util.Set;
import java.util.StringJoiner;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * A request to roll a cluster.
 *
 * @param requestedAt nodes started after this time already satisfy the request
 * @param reason the reason to restart nodes that are up to date; empty to apply pending changes
 *     only
 * @param nodeIds the nodes to roll; empty for all
 * @param selection the nodes to roll instead, as {@code --only-if} has chosen them; may hold none
 */
public record RollRequest(
    Instant requestedAt,
    Optional<String> reason,
    Set<Integer> nodeIds,
    Optional<Set<Integer>> selection) {

  public RollRequest {
    nodeIds = Collections.unmodifiableSet(new TreeSet<>(nodeIds));
  }

  public RollRequest(Instant requestedAt, Optional<String> reason, Set<Integer> nodeIds) {
    this(requestedAt, reason, nodeIds, Optional.empty());
  }

  public RollRequest withSelection(Set<Integer> selectedIds) {
    return new RollRequest(requestedAt, reason, nodeIds, Optional.of(new TreeSet<>(selectedIds)));
  }

  public boolean includes(int nodeId) {
    return includesAll() || selection.orElse(nodeIds).contains(nodeId);
  }

  public boolean includesAll() {
    return nodeIds.isEmpty() && selection.isEmpty();
  }

  /** Names the roll, in words that can follow "the". */
  public String describe() {
    String roll = reason.isPresent() ? "roll (" + reason.get() + ")" : "roll";
    return roll + " of " + PlannerMessageFormat.time(requestedAt);
  }

  /** Returns the options that repeat this request, quoted for a shell. */
  public String toCommandLine() {
    var options = new StringJoiner(" ");
    reason.ifPresent(text -> options.add("--reason '" + text.replace("'", "'\\''") + "'"));
    if (!nodeIds.isEmpty()) {
      options.add(
          "--node " + nodeIds.stream().map(String::valueOf).collect(Collectors.joining(",")));
    }
    if (selection.isPresent()) {
      options.add("--only-if COMMAND"); // The command may hold a secret, so it is not stored.
    }
    return options.toString();
  }
}
