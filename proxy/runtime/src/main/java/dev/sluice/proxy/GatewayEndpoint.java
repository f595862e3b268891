package dev.sluice.proxy;

import dev.sluice.lifecycle.doors.ListenerKey;
import dev.sluice.lifecycle.reload.BindAddress;
import java.net.InetSocketAddress;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * A place where a generation wants its clients to arrive.
 *
 * @param at a local address and port; one socket listens there, whichever generations name it
 * @param names that clients ask for there; empty: all that arrive there are meant
 * @param gateway whose addresses clients are told who arrive here
 * @param node that the port stands for; empty: any, it is the bootstrap port, or a client says it
 */
record GatewayEndpoint(
    InetSocketAddress at,
    Optional<SniHostPattern> names,
    NodeAddressMapping gateway,
    OptionalInt node) {

  /** What makes it the same place as another. */
  ListenerKey doorway() {
    var address = at.getAddress();
    return doorway(address.isAnyLocalAddress() ? "" : address.getHostAddress());
  }

  /** The place at the same port of all this machine's addresses. */
  ListenerKey everywhere() {
    return doorway("");
  }

  private ListenerKey doorway(String address) {
    return new ListenerKey(
        new BindAddress(address, at.getPort(), names.isPresent()),
        names.map(SniHostPattern::toString).orElse(""));
  }

  /** For which node somebody is here. */
  OptionalInt node(AcceptedConnection client) {
    return names.isPresent() ? client.node() : node;
  }

  /** What it is for, in words: {@code node 1 of gateway local}. */
  String purpose() {
    return (node.isPresent() ? "node " + node.getAsInt() : "bootstrap") + " of " + gateway;
  }
}
