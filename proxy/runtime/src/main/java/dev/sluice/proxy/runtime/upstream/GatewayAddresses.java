// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.upstream;

import dev.sluice.proxy.protocol.Endpoint;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.net.UnknownHostException;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The sockets of a virtual cluster's own gateways, to which it never connects. If a broker
 * advertises one of them, each connection to that broker would otherwise open another.
 *
 * <p>The names that a gateway advertises prove nothing, because the proxy's resolver may lead them
 * to the brokers. {@link UnansweredConnectionLimiter} bounds the loops that this class cannot see.
 *
 * <p>Immutable.
 */
public final class GatewayAddresses {
  /** For connections that no gateway can cause, and that therefore cannot loop. */
  public static final GatewayAddresses NONE = new GatewayAddresses(Map.of(), Set.of());

  private final Map<InetSocketAddress, Predicate<String>> hostsBySocket;
  private final Set<Integer> ports = new HashSet<>();
  private final Set<InetAddress> interfaceAddresses;

  private GatewayAddresses(
      Map<InetSocketAddress, Predicate<String>> hostsBySocket,
      Set<InetAddress> interfaceAddresses) {
    this.hostsBySocket = hostsBySocket;
    this.interfaceAddresses = interfaceAddresses;
    hostsBySocket.keySet().forEach(socket -> ports.add(socket.getPort()));
  }

  /**
   * Collects the addresses. Blocks to list the network interfaces.
   *
   * @param hostsBySocket where the gateways listen, and for which SNI names
   */
  public static GatewayAddresses of(Map<InetSocketAddress, Predicate<String>> hostsBySocket) {
    return new GatewayAddresses(Map.copyOf(hostsBySocket), listInterfaceAddresses());
  }

  private static Set<InetAddress> listInterfaceAddresses() {
    try {
      return NetworkInterface.networkInterfaces()
          .flatMap(NetworkInterface::inetAddresses)
          .collect(Collectors.toSet());
    } catch (SocketException _) {
      return Set.of(); // A sandbox may hide the interfaces. The other checks still apply.
    }
  }

  /** Returns whether a connection to the socket, with the given SNI name, reaches a gateway. */
  boolean contains(String host, InetSocketAddress socket) {
    if (accepts(socket, host)) {
      return true;
    }
    var address = socket.getAddress();
    boolean isLocal = address.isLoopbackAddress() || interfaceAddresses.contains(address);
    return isLocal && accepts(new InetSocketAddress(socket.getPort()), host);
  }

  private boolean accepts(InetSocketAddress bound, String host) {
    var hosts = hostsBySocket.get(bound);
    return hosts != null && hosts.test(host);
  }

  /** Returns whether a gateway listens on the port, on any address. */
  boolean usesPort(int port) {
    return ports.contains(port);
  }

  /** Like {@link #contains}, for an unresolved address. Blocks if it has to resolve it. */
  boolean resolveAndCheck(String host, Endpoint connectAddress) {
    if (!usesPort(connectAddress.port())) {
      return false;
    }
    try {
      return Stream.of(InetAddress.getAllByName(connectAddress.host()))
          .anyMatch(
              address -> contains(host, new InetSocketAddress(address, connectAddress.port())));
    } catch (UnknownHostException _) {
      return false; // The health probes report an unknown host.
    }
  }
}
