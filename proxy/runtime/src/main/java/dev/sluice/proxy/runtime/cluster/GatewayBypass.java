// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.cluster;

import dev.sluice.proxy.filter.api.ClientIdentity;
import dev.sluice.proxy.protocol.Endpoint;
import dev.sluice.proxy.runtime.config.NodeAddressMapping;
import dev.sluice.proxy.runtime.connection.ClientConnection;
import dev.sluice.proxy.runtime.connection.ConnectionRegistry;
import dev.sluice.proxy.runtime.net.NettyFutures;
import dev.sluice.proxy.runtime.net.ProxyContext;
import dev.sluice.proxy.runtime.upstream.BypassLookup;
import dev.sluice.proxy.runtime.upstream.UpstreamCluster;
import io.netty.util.concurrent.Future;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives a gateway with {@code bypass} the brokers' verified client addresses, and looks again while
 * a live broker has none. A broker that is down keeps its address, so that a roll does not bring
 * its clients back to the proxy.
 *
 * <p>Not thread-safe; use only on the control thread.
 */
final class GatewayBypass {
  private static final Duration RETRY_DELAY = Duration.ofSeconds(5);
  private static final Logger LOG = LoggerFactory.getLogger(GatewayBypass.class);

  private final String virtualCluster;
  private final NodeAddressMapping gateway;
  private final UpstreamCluster upstream;
  private final ProxyContext proxy;
  private final Map<Integer, Endpoint> clientAddresses = new HashMap<>();

  /**
   * By node ID, the address at which the proxy reached each broker when it verified the broker's
   * client address. If that address changes, the broker is verified again.
   */
  private final Map<Integer, Endpoint> verifiedBrokers = new HashMap<>();

  private boolean lookingUp;
  private long lastLookupNanos;
  private String lastWarning = "";

  GatewayBypass(
      String virtualCluster,
      NodeAddressMapping gateway,
      UpstreamCluster upstream,
      ProxyContext proxy) {
    this.virtualCluster = virtualCluster;
    this.gateway = gateway;
    this.upstream = upstream;
    this.proxy = proxy;
  }

  /**
   * Copies the verified addresses from the serving generation, if it has the same bypass.
   *
   * @return whether the serving generation has the same bypass
   */
  boolean inherit(Generation serving) {
    for (var other : serving.bypasses()) {
      if (other.gateway.hasSameName(gateway)
          && other.gateway.config().bypassServers().equals(gateway.config().bypassServers())
          && serving.clusterId().equals(upstream.clusterId())) {
        advertise(other.clientAddresses, other.verifiedBrokers);
        return true;
      }
    }
    return false;
  }

  /** Advertises the result of a {@link BypassLookup} for these clients, or fails with its error. */
  Future<Map<Integer, Endpoint>> lookUp(Stream<ClientConnection> clients) {
    var mechanisms =
        clients
            .map(ClientConnection::info)
            .filter(client -> client.gateway().equals(gateway.name()))
            .flatMap(client -> client.identity().sasl().stream())
            .map(ClientIdentity.SaslLogin::mechanism)
            .distinct()
            .toList();
    var brokers = new HashMap<>(upstream.brokers().liveBrokers());
    lookingUp = true;
    var servers = gateway.config().bypassServers();
    var lookup = BypassLookup.run(upstream, servers, mechanisms, proxy.workerGroup().next());
    return NettyFutures.handle(lookup, proxy.controlExecutor(), _ -> onLookedUp(lookup, brokers));
  }

  private Future<Map<Integer, Endpoint>> onLookedUp(
      Future<Map<Integer, Endpoint>> lookup, Map<Integer, Endpoint> brokers) {
    lookingUp = false;
    lastLookupNanos = System.nanoTime();
    if (lookup.isSuccess()) {
      var addresses = lookup.getNow();
      brokers.keySet().retainAll(addresses.keySet());
      advertise(addresses, brokers);
      lastWarning = "";
      LOG.atInfo()
          .addKeyValue("virtualCluster", virtualCluster)
          .log("Verified the bypass addresses of {}: {}", gateway, addresses);
    }
    return lookup;
  }

  private void advertise(Map<Integer, Endpoint> addresses, Map<Integer, Endpoint> brokers) {
    clientAddresses.putAll(addresses);
    verifiedBrokers.putAll(brokers);
    gateway.bypass(clientAddresses);
  }

  /** Repeats the lookup if a live broker is not verified. Call periodically after a lookup. */
  void poll(ConnectionRegistry connections) {
    if (lookingUp || System.nanoTime() - lastLookupNanos < RETRY_DELAY.toNanos()) {
      return;
    }
    if (verifiedBrokers.entrySet().containsAll(upstream.brokers().liveBrokers().entrySet())) {
      return;
    }
    var lookup = lookUp(connections.stream());
    lookup.addListener(
        _ -> {
          if (!lookup.isSuccess()) {
            warn(lookup.cause());
          }
        });
  }

  /** Logs why a lookup has failed, unless the previous one failed for the same reason. */
  void warn(Throwable failure) {
    var reason = String.valueOf(failure.getMessage());
    if (!reason.equals(lastWarning)) {
      lastWarning = reason;
      LOG.atWarn()
          .addKeyValue("virtualCluster", virtualCluster)
          .log(
              "Cannot verify the bypass of {}: {}. Clients stay on the proxy for each broker until its address is verified.",
              gateway,
              reason);
    }
  }
}
