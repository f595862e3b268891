package dev.sluice.roller;

import java.time.Instant;
import java.util.Collections;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * A request to roll a cluster.
 *
 * @param requestedAt nodes started after this time already satisfy the request
 * @param reason the reason to restart nodes that are up to date; empty to apply pending changes
 *     only
 * @param servers the nodes to roll; empty for all
 */
public record RollRequest(Instant requestedAt, Optional<String> reason, Set<Integer> servers) {

  public RollRequest {
    servers = Collections.unmodifiableSet(new TreeSet<>(servers));
  }

  /** Returns whether two requests are equal apart from their time. */
  public boolean asksTheSameAs(RollRequest other) {
    return reason.equals(other.reason) && servers.equals(other.servers);
  }

  public boolean includes(int server) {
    return servers.isEmpty() || servers.contains(server);
  }
}
