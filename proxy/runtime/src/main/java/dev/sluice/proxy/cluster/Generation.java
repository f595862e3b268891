package dev.sluice.proxy.cluster;

import dev.sluice.lifecycle.listener.ListenerKey;
import dev.sluice.proxy.config.NodeAddressMapping;
import dev.sluice.proxy.config.RoutingSnapshot;
import dev.sluice.proxy.config.VirtualClusterConfig;
import dev.sluice.proxy.connection.ConnectionRegistry;
import dev.sluice.proxy.connection.SharedConnectionContext;
import dev.sluice.proxy.connection.TrustPolicy;
import dev.sluice.proxy.listener.GatewayEndpoints;
import dev.sluice.proxy.net.TlsContexts;
import dev.sluice.proxy.upstream.UpstreamCluster;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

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

  /** Set on the control thread before any connection is switched to this generation. */
  private volatile boolean renewsBrokerConnections;

  Generation(
      ConnectionRegistry connections, GatewayEndpoints endpoints, Set<ListenerKey> listenerKeys) {
    this.context = connections.context();
    this.connections = connections;
    this.endpoints = endpoints;
    this.listenerKeys = Set.copyOf(listenerKeys);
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

  TlsContexts tlsContexts() {
    return context.tlsContexts();
  }

  GatewayEndpoints endpoints() {
    return endpoints;
  }

  Set<ListenerKey> listenerKeys() {
    return listenerKeys;
  }

  /** See {@link NodeAddressMapping#findReassignedPort}. */
  Optional<String> findReassignedPort(List<NodeAddressMapping> nextGateways) {
    var brokers = upstream().brokers().addresses().keySet();
    return endpoints.gateways().stream()
        .flatMap(
            current ->
                nextGateways.stream()
                    .flatMap(next -> next.findReassignedPort(current, brokers).stream()))
        .findFirst();
  }

  TrustPolicy trustPolicy() {
    return new TrustPolicy(context, endpoints);
  }

  void renewBrokerConnections() {
    renewsBrokerConnections = true;
  }

  boolean renewsBrokerConnections() {
    return renewsBrokerConnections;
  }

  RoutingSnapshot routing() {
    return new RoutingSnapshot(
        context.config().name(),
        clusterId().orElse(null),
        context.config().bootstrapServers(),
        upstream().brokers().addresses(),
        endpoints.gateways().stream()
            .collect(
                Collectors.toMap(NodeAddressMapping::name, NodeAddressMapping::nodeIdsByPort)));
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
    return listenerKeys;
  }
}
