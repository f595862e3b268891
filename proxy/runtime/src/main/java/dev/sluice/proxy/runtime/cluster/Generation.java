// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.cluster;

import dev.sluice.proxy.lifecycle.listener.ListenerKey;
import dev.sluice.proxy.runtime.config.RoutingSnapshot;
import dev.sluice.proxy.runtime.config.VirtualClusterConfig;
import dev.sluice.proxy.runtime.connection.ConnectionRegistry;
import dev.sluice.proxy.runtime.connection.TrustPolicy;
import dev.sluice.proxy.runtime.connection.state.SharedConnectionContext;
import dev.sluice.proxy.runtime.listener.GatewayEndpoints;
import dev.sluice.proxy.runtime.login.LoginRegistry;
import dev.sluice.proxy.runtime.net.TlsContexts;
import dev.sluice.proxy.runtime.upstream.UpstreamCluster;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * The resources of one configuration of a virtual cluster: endpoints, TLS contexts, filters,
 * upstream cluster and client connections. {@link GenerationFactory} acquires either all of them or
 * none, and they are released exactly once.
 */
public final class Generation {

  private final SharedConnectionContext context;
  private final ConnectionRegistry connections;
  private final GatewayEndpoints endpoints;
  private final Set<ListenerKey> listenerKeys;
  private final List<GatewayBypass> bypasses;
  private final List<String> warnings;

  Generation(
      ConnectionRegistry connections,
      GatewayEndpoints endpoints,
      Set<ListenerKey> listenerKeys,
      List<GatewayBypass> bypasses,
      List<String> warnings) {
    this.warnings = List.copyOf(warnings);
    this.context = connections.context();
    this.connections = connections;
    this.endpoints = endpoints;
    this.listenerKeys = Set.copyOf(listenerKeys);
    this.bypasses = List.copyOf(bypasses);
  }

  VirtualClusterConfig config() {
    return context.config();
  }

  UpstreamCluster upstream() {
    return context.upstream();
  }

  public ConnectionRegistry connections() {
    return connections;
  }

  LoginRegistry logins() {
    return context.logins();
  }

  TlsContexts tlsContexts() {
    return context.tlsContexts();
  }

  GatewayEndpoints endpoints() {
    return endpoints;
  }

  List<GatewayBypass> bypasses() {
    return bypasses;
  }

  /** Returns the permissions that clients lose with this generation's logins, as sentences. */
  List<String> warnings() {
    return warnings;
  }

  void pollBypasses() {
    bypasses.forEach(bypass -> bypass.poll(connections));
  }

  TrustPolicy trustPolicy() {
    return new TrustPolicy(context, endpoints);
  }

  RoutingSnapshot routing() {
    return routing(context);
  }

  static RoutingSnapshot routing(SharedConnectionContext context) {
    var ports = new HashMap<String, Map<Integer, Integer>>();
    for (var gateway : context.gateways()) {
      var nodeIds = new HashMap<>(gateway.nodeIdsByPort());
      nodeIds.put(gateway.config().bootstrapAddress().port(), RoutingSnapshot.BOOTSTRAP);
      ports.put(gateway.name(), nodeIds);
    }
    return new RoutingSnapshot(
        context.config().name(),
        context.upstream().clusterId().orElse(null),
        context.config().bootstrapServers(),
        context.upstream().brokers().addresses(),
        ports);
  }

  Optional<String> clusterId() {
    return context.upstream().clusterId();
  }

  /**
   * Closes the connections and filters. May be called only once.
   *
   * @return the listeners that the caller must release
   */
  Set<ListenerKey> release() {
    connections.release();
    context.filters().close();
    context.upstream().close();
    context.logins().close();
    return listenerKeys;
  }
}
