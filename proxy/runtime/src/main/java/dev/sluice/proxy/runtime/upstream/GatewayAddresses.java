// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.upstream;

import dev.sluice.proxy.protocol.Endpoint;
import dev.sluice.proxy.runtime.config.GatewayConfig;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.net.UnknownHostException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The addresses that lead to a virtual cluster's own gateways, and to which it therefore never
 * connects. If a broker advertises such an address, each connection to that broker would otherwise
 * open another, until the process runs out of file descriptors.
 *
 * <p>An address is recognized by the socket on which a gateway listens, or by the name and port
 * that a gateway advertises. Only the latter shows a loop through a load balancer.
 *
 * <p>Immutable.
 */
public final class GatewayAddresses {
  /** For connections that no gateway can cause, and that therefore cannot loop. */
  public static final GatewayAddresses NONE = new GatewayAddresses(List.of(), Set.of(), Set.of());

  private final List<GatewayConfig> gateways;
  private final Set<InetSocketAddress> sockets;
  private final Set<Integer> ports = new HashSet<>();
  private final Set<InetAddress> interfaceAddresses;

  private GatewayAddresses(
      List<GatewayConfig> gateways,
      Set<InetSocketAddress> sockets,
      Set<InetAddress> interfaceAddresses) {
    this.gateways = gateways;
    this.sockets = sockets;
    this.interfaceAddresses = interfaceAddresses;
    sockets.forEach(socket -> ports.add(socket.getPort()));
  }

  /**
   * Collects the addresses. Blocks to list the network interfaces.
   *
   * @param sockets where the gateways listen, except for SNI ports, which other virtual clusters
   *     may share
   */
  public static GatewayAddresses of(List<GatewayConfig> gateways, Set<InetSocketAddress> sockets) {
    return new GatewayAddresses(
        List.copyOf(gateways), Set.copyOf(sockets), listInterfaceAddresses());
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

  /** Returns whether the endpoint leads to a gateway if its host resolves to the given address. */
  boolean contains(Endpoint endpoint, InetAddress address) {
    if (isAdvertised(endpoint)
        || sockets.contains(new InetSocketAddress(address, endpoint.port()))) {
      return true;
    }
    boolean listensOnAllInterfaces = sockets.contains(new InetSocketAddress(endpoint.port()));
    return listensOnAllInterfaces
        && (address.isLoopbackAddress() || interfaceAddresses.contains(address));
  }

  /** Returns whether the endpoint could lead to a gateway, without resolving its host. */
  boolean mayContain(Endpoint endpoint) {
    return ports.contains(endpoint.port()) || isAdvertised(endpoint);
  }

  /** Returns whether the endpoint leads to a gateway. Blocks if it has to resolve the host. */
  boolean resolveAndCheck(Endpoint endpoint) {
    if (isAdvertised(endpoint)) {
      return true;
    }
    if (!ports.contains(endpoint.port())) {
      return false;
    }
    try {
      return Stream.of(InetAddress.getAllByName(endpoint.host()))
          .anyMatch(address -> contains(endpoint, address));
    } catch (UnknownHostException _) {
      return false; // The health probes report an unknown host.
    }
  }

  private boolean isAdvertised(Endpoint endpoint) {
    return gateways.stream().anyMatch(gateway -> gateway.advertises(endpoint));
  }
}
