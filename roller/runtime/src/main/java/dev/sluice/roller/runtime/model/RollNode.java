// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.model;

import dev.sluice.roller.planner.snapshot.NodeRole;
import java.util.Collections;
import java.util.EnumSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.apache.kafka.common.utils.Utils;

/**
 * A Kafka node that takes part in a roll.
 *
 * @param id the node ID
 * @param roles the configured roles, which may differ from the observed ones
 * @param address the {@code host:port} of the client listener, or of the controller listener on a
 *     dedicated controller; empty to discover it from cluster metadata
 * @param host the value of the {@code {host}} placeholder; empty if unknown
 * @param rack the broker's {@code broker.rack}
 */
public record RollNode(
    int id,
    Set<NodeRole> roles,
    Optional<String> address,
    Optional<String> host,
    Optional<String> rack) {
  /** Creates a node without a rack that runs on the host of its address. */
  public RollNode(int id, Set<NodeRole> roles, Optional<String> address) {
    this(id, roles, address, address.map(Utils::getHost), Optional.empty());
  }

  public RollNode {
    if (id < 0 || roles.isEmpty()) {
      throw new IllegalArgumentException(
          "A node needs a non-negative ID and at least one role: id=" + id + ", roles=" + roles);
    }
    roles = Collections.unmodifiableSet(EnumSet.copyOf(roles));
  }

  /** Returns the placeholder values. A configured {@code host} overrides the discovered one. */
  public Map<String, String> variables(Map<String, String> configured) {
    Map<String, String> variables = new TreeMap<>(configured);
    host.ifPresent(name -> variables.putIfAbsent("host", name));
    variables.put("id", Integer.toString(id));
    return variables;
  }

  public RollNode withRack(Optional<String> newRack) {
    return new RollNode(id, roles, address, host, newRack);
  }

  public boolean isBroker() {
    return roles.contains(NodeRole.BROKER);
  }

  /** Returns the role in which the node gets requests. A combined node gets them as a broker. */
  public NodeRole requestRole() {
    return isBroker() ? NodeRole.BROKER : NodeRole.CONTROLLER;
  }
}
