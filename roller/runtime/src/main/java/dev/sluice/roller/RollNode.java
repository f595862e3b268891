package dev.sluice.roller;

import dev.sluice.planner.snapshot.NodeRole;
import java.util.Collections;
import java.util.EnumSet;
import java.util.Optional;
import java.util.Set;

/**
 * A Kafka node that takes part in a roll.
 *
 * @param id the node ID
 * @param roles the configured roles, which may differ from the observed ones
 * @param address the {@code host:port} of the client listener, or of the controller listener on a
 *     dedicated controller; empty to discover it from cluster metadata
 */
public record RollNode(int id, Set<NodeRole> roles, Optional<String> address) {

  public RollNode {
    if (id < 0 || roles.isEmpty()) {
      throw new IllegalArgumentException(
          "A node needs a non-negative ID and at least one role: id=" + id + ", roles=" + roles);
    }
    roles = Collections.unmodifiableSet(EnumSet.copyOf(roles));
  }

  public boolean isBroker() {
    return roles.contains(NodeRole.BROKER);
  }
}
