// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.listener;

import dev.sluice.proxy.lifecycle.listener.BindAddress;
import dev.sluice.proxy.lifecycle.listener.ListenerKey;
import dev.sluice.proxy.runtime.config.NodeAddressMapping;
import dev.sluice.proxy.runtime.config.SniHostPattern;
import dev.sluice.proxy.runtime.net.AcceptedConnection;
import java.net.InetSocketAddress;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * A local address on which a generation accepts clients.
 *
 * @param localAddress the address to bind; generations that use the same address share its socket
 * @param sniHosts the SNI host names served here, or empty for port-based routing
 * @param gateway the mapping whose addresses are advertised to these clients
 * @param nodeId the node of this port; empty for a bootstrap port and for SNI routing, and {@link
 *     NodeAddressMapping#UNASSIGNED} for an automatic port
 */
public record GatewayEndpoint(
    InetSocketAddress localAddress,
    Optional<SniHostPattern> sniHosts,
    NodeAddressMapping gateway,
    OptionalInt nodeId) {

  /** Returns the key that identifies this endpoint's listener across generations. */
  ListenerKey listenerKey() {
    var address = localAddress.getAddress();
    return listenerKey(address.isAnyLocalAddress() ? "" : address.getHostAddress());
  }

  /** Returns the key for the same port on the wildcard address. */
  ListenerKey wildcardKey() {
    return listenerKey("");
  }

  private ListenerKey listenerKey(String address) {
    return new ListenerKey(
        new BindAddress(address, localAddress.getPort(), sniHosts.isPresent()),
        sniHosts.map(SniHostPattern::toString).orElse(""));
  }

  /** Returns the node that a client requested, or empty for bootstrap. */
  public OptionalInt nodeIdFor(AcceptedConnection client) {
    return sniHosts.isPresent() ? client.nodeId() : currentNodeId();
  }

  /** Returns the node of this port, taking automatic assignments into account. */
  OptionalInt currentNodeId() {
    return isAutomatic() ? OptionalInt.of(gateway.nodeIdAt(localAddress.getPort())) : nodeId;
  }

  boolean isAutomatic() {
    return nodeId.isPresent() && nodeId.getAsInt() == NodeAddressMapping.UNASSIGNED;
  }

  /** Returns a description such as {@code node 1 of gateway local}. */
  String description() {
    if (isAutomatic()) {
      return "one of the " + gateway.config().nodePortCount() + " broker ports of " + gateway;
    }
    return (nodeId.isPresent() ? "node " + nodeId.getAsInt() : "bootstrap") + " of " + gateway;
  }
}
