package dev.sluice.proxy;

import dev.sluice.lifecycle.doors.ListenerKey;
import dev.sluice.lifecycle.reload.BindAddress;
import java.net.InetSocketAddress;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * A local address on which a generation accepts clients.
 *
 * @param at the address to bind; generations that use the same address share its socket
 * @param names the SNI host names served here, or empty for port-based routing
 * @param gateway the mapping whose addresses are advertised to these clients
 * @param node the node of this port; empty for a bootstrap port and for SNI routing
 */
record GatewayEndpoint(
    InetSocketAddress at,
    Optional<SniHostPattern> names,
    NodeAddressMapping gateway,
    OptionalInt node) {

  /** Returns the key that identifies this endpoint's listener across generations. */
  ListenerKey doorway() {
    var address = at.getAddress();
    return doorway(address.isAnyLocalAddress() ? "" : address.getHostAddress());
  }

  /** Returns the key for the same port on the wildcard address. */
  ListenerKey everywhere() {
    return doorway("");
  }

  private ListenerKey doorway(String address) {
    return new ListenerKey(
        new BindAddress(address, at.getPort(), names.isPresent()),
        names.map(SniHostPattern::toString).orElse(""));
  }

  /** Returns the node that a client requested, or empty for bootstrap. */
  OptionalInt node(AcceptedConnection client) {
    return names.isPresent() ? client.node() : node;
  }

  /** Returns a description such as {@code node 1 of gateway local}. */
  String purpose() {
    return (node.isPresent() ? "node " + node.getAsInt() : "bootstrap") + " of " + gateway;
  }
}
