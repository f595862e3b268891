// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.journal;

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
 */
public record RollRequest(Instant requestedAt, Optional<String> reason, Set<Integer> nodeIds) {

  public RollRequest {
    nodeIds = Collections.unmodifiableSet(new TreeSet<>(nodeIds));
  }

  public boolean includes(int nodeId) {
    return nodeIds.isEmpty() || nodeIds.contains(nodeId);
  }

  /** Returns the options that repeat this request, quoted for a shell. */
  public String toCommandLine() {
    var options = new StringJoiner(" ");
    reason.ifPresent(text -> options.add("--reason '" + text.replace("'", "'\\''") + "'"));
    if (!nodeIds.isEmpty()) {
      options.add(
          "--node " + nodeIds.stream().map(String::valueOf).collect(Collectors.joining(",")));
    }
    return options.toString();
  }
}
