// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.listener;

import static dev.sluice.proxy.runtime.net.NettyFutures.handle;
import static dev.sluice.proxy.runtime.net.NettyFutures.map;

import dev.sluice.proxy.lifecycle.listener.BindAddress;
import dev.sluice.proxy.lifecycle.listener.ListenerKey;
import dev.sluice.proxy.runtime.config.InitializationException;
import dev.sluice.proxy.runtime.config.LocalAddresses;
import dev.sluice.proxy.runtime.config.NodeAddressMapping;
import dev.sluice.proxy.runtime.net.HostResolver;
import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.Future;
import io.netty.util.concurrent.Promise;
import io.netty.util.concurrent.PromiseCombiner;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The endpoints of all gateways of one generation. Immutable once resolved. */
public final class GatewayEndpoints {

  private final List<NodeAddressMapping> gateways;
  private final Map<ListenerKey, GatewayEndpoint> byKey = new LinkedHashMap<>();

  private GatewayEndpoints(List<NodeAddressMapping> gateways) {
    this.gateways = gateways;
  }

  /**
   * Resolves the bind addresses of the gateways.
   *
   * @param gateways at least one gateway
   * @return a future on the given executor that may fail with {@link InitializationException}
   */
  public static Future<GatewayEndpoints> resolve(
      List<NodeAddressMapping> gateways, EventExecutor controlExecutor) {
    var endpoints = new GatewayEndpoints(gateways);
    var combiner = new PromiseCombiner(controlExecutor);
    for (var gateway : gateways) {
      var addresses = gateway.config().bindAddresses(0);
      for (var address : addresses) {
        boolean unavailable =
            addresses.size() > 1
                && address.address().equals(LocalAddresses.IPV6_LOOPBACK)
                && !hasIpv6Loopback();
        if (!unavailable) {
          combiner.add((Future<?>) endpoints.add(gateway, address, controlExecutor));
        }
      }
    }
    Promise<Void> allResolved = controlExecutor.newPromise();
    combiner.finish(allResolved);
    return map(allResolved, controlExecutor, _ -> endpoints);
  }

  /** IPv6 is often disabled in containers. */
  private static boolean hasIpv6Loopback() {
    try {
      return NetworkInterface.getByInetAddress(InetAddress.ofLiteral(LocalAddresses.IPV6_LOOPBACK))
          != null;
    } catch (SocketException _) {
      return false;
    }
  }

  private Future<Void> add(
      NodeAddressMapping gateway, BindAddress bindAddress, EventExecutor controlExecutor) {
    if (bindAddress.isWildcard()) {
      add(gateway, null);
      return controlExecutor.newSucceededFuture(null);
    }
    return handle(
        HostResolver.resolve(bindAddress.address(), controlExecutor),
        controlExecutor,
        lookup -> {
          if (!lookup.isSuccess()) {
            return controlExecutor.newFailedFuture(unresolvable(gateway, bindAddress.address()));
          }
          add(gateway, lookup.getNow().getFirst());
          return controlExecutor.newSucceededFuture(null);
        });
  }

  private void add(NodeAddressMapping gateway, @Nullable InetAddress address) {
    gateway
        .ports()
        .forEach(
            (port, nodeId) -> {
              // A null address means the wildcard address.
              var localAddress = new InetSocketAddress(address, port);
              var endpoint = new GatewayEndpoint(localAddress, gateway.sniHosts(), gateway, nodeId);
              byKey.put(endpoint.listenerKey(), endpoint);
            });
  }

  private static InitializationException unresolvable(
      NodeAddressMapping gateway, String bindAddress) {
    return new InitializationException(
        "bind_failed",
        "Cannot resolve bindAddress " + bindAddress + " of " + gateway + ". Use a local address.");
  }

  public List<NodeAddressMapping> gateways() {
    return gateways;
  }

  public Collection<GatewayEndpoint> all() {
    return byKey.values();
  }

  /**
   * Returns the local addresses, each with the SNI names that lead to these gateways there. Other
   * virtual clusters may share an SNI port.
   */
  public Map<InetSocketAddress, Predicate<String>> hostsBySocket() {
    var hostsBySocket = new HashMap<InetSocketAddress, Predicate<String>>();
    for (var endpoint : all()) {
      var sniHosts = endpoint.sniHosts();
      Predicate<String> accepted =
          host -> sniHosts.isEmpty() || sniHosts.get().match(host).isPresent();
      hostsBySocket.merge(endpoint.localAddress(), accepted, Predicate::or);
    }
    return hostsBySocket;
  }

  SortedMap<ListenerKey, String> gatewayNames() {
    var names = new TreeMap<ListenerKey, String>();
    byKey.forEach((key, endpoint) -> names.put(key, endpoint.gateway().name()));
    return names;
  }

  /**
   * Maps another generation's endpoint to this generation. An endpoint that is no longer configured
   * keeps its node and uses the gateway of the same name, or else the first gateway, so that its
   * clients learn the new addresses.
   */
  public GatewayEndpoint replacementFor(GatewayEndpoint other) {
    var exactMatch = byKey.get(other.listenerKey());
    if (exactMatch != null) {
      return exactMatch;
    }
    var wildcardMatch = byKey.get(other.wildcardKey());
    if (wildcardMatch != null) {
      return new GatewayEndpoint(
          other.localAddress(), other.sniHosts(), wildcardMatch.gateway(), wildcardMatch.nodeId());
    }
    var gateway = successorOf(other).orElse(gateways.getFirst());
    return new GatewayEndpoint(
        other.localAddress(), other.sniHosts(), gateway, other.currentNodeId());
  }

  /**
   * Returns the gateway that now has another generation's endpoint, or else the one of the same
   * name. Empty if the gateway was removed.
   */
  public Optional<NodeAddressMapping> successorOf(GatewayEndpoint other) {
    return Optional.ofNullable(byKey.get(other.listenerKey()))
        .or(() -> Optional.ofNullable(byKey.get(other.wildcardKey())))
        .map(GatewayEndpoint::gateway)
        .or(() -> gateways.stream().filter(other.gateway()::hasSameName).findFirst());
  }
}
