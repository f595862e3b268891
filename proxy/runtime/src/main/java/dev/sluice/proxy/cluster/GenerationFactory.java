package dev.sluice.proxy.cluster;

import dev.sluice.lifecycle.listener.ListenerKey;
import dev.sluice.proxy.config.InitializationException;
import dev.sluice.proxy.config.NodeAddressMapping;
import dev.sluice.proxy.config.RoutingSnapshot;
import dev.sluice.proxy.config.VirtualClusterConfig;
import dev.sluice.proxy.connection.ConnectionLimiter;
import dev.sluice.proxy.connection.ConnectionRegistry;
import dev.sluice.proxy.connection.ReconnectBarrier;
import dev.sluice.proxy.connection.SharedConnectionContext;
import dev.sluice.proxy.connection.TrustPolicy;
import dev.sluice.proxy.filter.FilterChain;
import dev.sluice.proxy.listener.GatewayEndpoints;
import dev.sluice.proxy.listener.ListenerManager;
import dev.sluice.proxy.listener.PortBindException;
import dev.sluice.proxy.memory.MemoryBudget;
import dev.sluice.proxy.metrics.DisconnectCause;
import dev.sluice.proxy.metrics.LogRateLimiter;
import dev.sluice.proxy.metrics.RemovedApiVersionLogger;
import dev.sluice.proxy.metrics.VirtualClusterMetrics;
import dev.sluice.proxy.net.ProxyContext;
import dev.sluice.proxy.net.TlsContexts;
import dev.sluice.proxy.tls.PeerVerifier;
import dev.sluice.proxy.upstream.ClusterIdRegistry;
import dev.sluice.proxy.upstream.ClusterIdentity;
import dev.sluice.proxy.upstream.DiscoveryCredentials;
import dev.sluice.proxy.upstream.UpstreamCluster;
import io.netty.util.concurrent.Future;
import io.netty.util.concurrent.Promise;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CancellationException;
import org.jspecify.annotations.Nullable;

/**
 * Initializes a generation: resolves host names, loads TLS material, creates filters, binds ports
 * and discovers the brokers. Runs on the control thread.
 */
final class GenerationFactory {

  /** How long to wait for the brokers, if the generation can serve without them. */
  private static final Duration DISCOVERY_TIMEOUT = Duration.ofSeconds(2);

  /** The same for a new target, or a login while another generation or process serves. */
  private static final Duration LONG_DISCOVERY_TIMEOUT = Duration.ofSeconds(10);

  private enum Stage {
    /** No ports are held yet, so cancellation needs no cleanup by the caller. */
    PREPARING,
    BINDING,
    DISCOVERING
  }

  /** The resources that all generations of a virtual cluster share. */
  record ClusterResources(
      VirtualClusterMetrics metrics,
      MemoryBudget memory,
      LogRateLimiter<DisconnectCause> logLimiter,
      RemovedApiVersionLogger removedApiLogger,
      ReconnectBarrier reconnectBarrier,
      ConnectionLimiter connectionLimiter,
      ClusterIdRegistry clusterIds) {}

  private final int number;
  private final VirtualClusterConfig config;
  private final List<NodeAddressMapping> gateways;
  private final ClusterResources cluster;
  private final Optional<Generation> serving;
  private final Optional<RoutingSnapshot> previous;
  private final ClusterIdentity identity;
  private final ListenerManager listenerManager;
  private final ProxyContext network;
  private final boolean dryRun;
  private final Promise<Generation> promise;
  private Stage stage = Stage.PREPARING;
  private boolean cancelled;
  private @Nullable Generation created;

  private GenerationFactory(
      int number,
      VirtualClusterConfig config,
      List<NodeAddressMapping> gateways,
      ClusterResources cluster,
      Optional<Generation> serving,
      Optional<RoutingSnapshot> previous,
      ListenerManager listenerManager,
      ProxyContext network,
      boolean dryRun) {
    this.number = number;
    this.config = config;
    this.gateways = gateways;
    this.cluster = cluster;
    this.serving = serving;
    this.listenerManager = listenerManager;
    this.network = network;
    this.dryRun = dryRun;
    this.previous = previous;
    this.identity = cluster.clusterIds().open(config);
    this.promise = network.controlExecutor().newPromise();
    promise.addListener(
        result -> {
          if (result.isSuccess()) {
            identity.onInitialized();
          } else {
            identity.close();
          }
        });
  }

  /**
   * Starts the initialization.
   *
   * @param serving the generation that is serving meanwhile, if any
   * @param previous the routing of that generation, or of a process that is serving meanwhile
   */
  static GenerationFactory start(
      int number,
      VirtualClusterConfig config,
      List<NodeAddressMapping> gateways,
      ClusterResources cluster,
      Optional<Generation> serving,
      Optional<RoutingSnapshot> previous,
      ListenerManager listenerManager,
      ProxyContext network) {
    var factory =
        new GenerationFactory(
            number, config, gateways, cluster, serving, previous, listenerManager, network, false);
    factory.resolveBootstrapServers();
    return factory;
  }

  /**
   * Initializes a generation that has no filters and holds no ports. It must never accept clients,
   * and the caller must release it.
   */
  static Future<Generation> dryRun(
      int number,
      VirtualClusterConfig config,
      ClusterResources cluster,
      Generation serving,
      ListenerManager listenerManager,
      ProxyContext network) {
    var gateways = config.gateways().stream().map(NodeAddressMapping::new).toList();
    var factory =
        new GenerationFactory(
            number,
            config,
            gateways,
            cluster,
            Optional.of(serving),
            Optional.of(serving.routing()),
            listenerManager,
            network,
            true);
    factory.resolveBootstrapServers();
    return factory.future();
  }

  /** Returns the result. A failed initialization releases what it had acquired. */
  Future<Generation> future() {
    return promise;
  }

  /**
   * Completes the initialization as soon as possible. It may still succeed, in which case the
   * caller must release the generation.
   */
  void cancel() {
    cancelled = true;
    switch (stage) {
      // Each pending step releases its own result.
      case PREPARING ->
          promise.tryFailure(new CancellationException("Initialization was canceled"));
      // Binding is quick; wait for it to know which ports are held.
      case BINDING -> {}
      case DISCOVERING -> promise.trySuccess(Objects.requireNonNull(created));
    }
  }

  private void resolveBootstrapServers() {
    UpstreamCluster.resolveBootstrapServers(config, network)
        .addListener(
            (Future<Void> future) -> {
              if (continueOrFail(future)) {
                loadTlsContexts();
              }
            });
  }

  private void loadTlsContexts() {
    TlsContextsFactory.create(
            config, serving.map(Generation::tlsContexts), network.controlExecutor())
        .addListener(
            (Future<TlsContexts> future) -> {
              if (continueOrFail(future)) {
                loadCredentials(future.getNow());
              }
            });
  }

  private void loadCredentials(TlsContexts tlsContexts) {
    if (config.discoveryProperties().isEmpty()) {
      createFilters(tlsContexts, Optional.empty());
      return;
    }
    var file = config.discoveryProperties().get().path();
    Promise<DiscoveryCredentials> loaded = network.controlExecutor().newPromise();
    loaded.addListener(
        _ -> {
          if (continueOrFail(loaded)) {
            createFilters(tlsContexts, Optional.of(loaded.getNow()));
          }
        });
    Thread.ofVirtual()
        .name("credentials-loader")
        .start(
            () -> {
              try {
                loaded.setSuccess(DiscoveryCredentials.load(file, tlsContexts.upstreamContext()));
              } catch (InitializationException | RuntimeException | LinkageError e) {
                loaded.setFailure(e);
              }
            });
  }

  private void createFilters(TlsContexts tlsContexts, Optional<DiscoveryCredentials> credentials) {
    var upstream =
        new UpstreamCluster(
            config,
            identity,
            dryRun ? List.of() : gateways, // Discovery would assign and log their ports.
            tlsContexts,
            credentials,
            network,
            cluster.metrics()::recordLimitReached);
    // Creating a filter may have side effects, such as opening a file.
    var filters =
        dryRun
            ? network.controlExecutor().newSucceededFuture(FilterChain.empty())
            : FilterChainFactory.create(number, config, upstream, network);
    filters.addListener(
        (Future<FilterChain> future) -> {
          if (continueOrFail(future)) {
            closeOnFailure(future.getNow(), upstream);
            var context =
                new SharedConnectionContext(
                    number,
                    config,
                    gateways,
                    tlsContexts,
                    future.getNow(),
                    upstream,
                    network,
                    cluster.metrics(),
                    cluster.memory(),
                    cluster.logLimiter(),
                    cluster.removedApiLogger(),
                    cluster.reconnectBarrier());
            resolveEndpoints(context);
          } else if (future.isSuccess()) {
            future.getNow().close();
          }
        });
  }

  private void closeOnFailure(FilterChain filters, UpstreamCluster upstream) {
    promise.addListener(
        result -> {
          if (!result.isSuccess()) {
            filters.close();
            upstream.close();
          }
        });
  }

  private void resolveEndpoints(SharedConnectionContext context) {
    GatewayEndpoints.resolve(gateways, network.controlExecutor())
        .addListener(
            (Future<GatewayEndpoints> future) -> {
              if (continueOrFail(future)) {
                prevalidateConnections(context, future.getNow());
              }
            });
  }

  /** Validating thousands of certificate chains would otherwise stall the event loops. */
  private void prevalidateConnections(SharedConnectionContext context, GatewayEndpoints endpoints) {
    if (serving.isEmpty() || context.tlsContexts().equals(TlsContexts.PLAINTEXT)) {
      bindListeners(context, endpoints);
      return;
    }
    Promise<Void> validated = network.controlExecutor().newPromise();
    validated.addListener(
        _ -> {
          if (continueOrFail(validated)) {
            bindListeners(context, endpoints);
          }
        });
    Thread.ofVirtual()
        .name("tls-validator")
        .start(
            () -> {
              try {
                serving.get().connections().prevalidate(new TrustPolicy(context, endpoints));
              } finally {
                validated.setSuccess(null);
              }
            });
  }

  private boolean continueOrFail(Future<?> future) {
    if (!cancelled && !future.isSuccess()) {
      promise.setFailure(future.cause());
    }
    return !cancelled && future.isSuccess();
  }

  private void bindListeners(SharedConnectionContext context, GatewayEndpoints endpoints) {
    stage = Stage.BINDING;
    listenerManager
        .acquire(dryRun ? List.of() : endpoints.all())
        .addListener(
            (Future<Set<ListenerKey>> future) -> {
              if (future.isSuccess()) {
                var connections = new ConnectionRegistry(context, cluster.connectionLimiter());
                created = new Generation(connections, endpoints, future.getNow());
                discoverBrokers(created, future.getNow());
              } else if (future.cause() instanceof PortBindException bindFailure) {
                failWithPortOwners(bindFailure);
              } else {
                promise.setFailure(future.cause());
              }
            });
  }

  private void discoverBrokers(Generation generation, Set<ListenerKey> listenerKeys) {
    stage = Stage.DISCOVERING;
    if (cancelled) {
      promise.setSuccess(generation);
      return;
    }
    boolean newTarget = previous.filter(routing -> routing.isTargetChanged(config)).isPresent();
    boolean login = previous.isPresent() && config.discoveryProperties().isPresent();
    generation
        .upstream()
        .discover(newTarget || login ? LONG_DISCOVERY_TIMEOUT : DISCOVERY_TIMEOUT, previous)
        .addListener(
            _ ->
                cluster
                    .clusterIds()
                    .afterEarlierTenants(identity)
                    .thenRunAsync(
                        () -> onDiscoveryComplete(generation, listenerKeys),
                        network.controlExecutor()));
  }

  private void onDiscoveryComplete(Generation generation, Set<ListenerKey> listenerKeys) {
    if (promise.isDone()) {
      return;
    }
    var failure = findUpstreamError(generation).or(this::claimTenant);
    if (failure.isEmpty()) {
      promise.trySuccess(generation);
      return;
    }
    stage = Stage.BINDING; // Cancellation must wait until the ports are released.
    listenerManager.release(listenerKeys).addListener(_ -> promise.setFailure(failure.get()));
  }

  /**
   * A TLS error or rejected credentials count only if another generation or process is serving, so
   * that a bad configuration does not replace a working one. Otherwise they are only logged.
   */
  private Optional<InitializationException> findUpstreamError(Generation generation) {
    var upstream = generation.upstream();
    // Keeping the serving generation would keep trusting a broker that the new CRLs revoke.
    var tls = generation.tlsContexts().upstreamContext();
    if (tls != null && PeerVerifier.of(tls).hasRejectedRevokedCertificate()) {
      return Optional.empty();
    }
    boolean wasAnonymous =
        serving.filter(current -> current.upstream().allowsAnonymousClients()).isPresent();
    return tlsFailure(upstream)
        .or(() -> rejection(upstream))
        .filter(_ -> previous.isPresent())
        .or(() -> upstream.findTargetError(previous, wasAnonymous));
  }

  private Optional<InitializationException> claimTenant() {
    return (dryRun ? identity.findOverlap() : identity.claim())
        .map(overlap -> new InitializationException("tenant_overlap", "The " + overlap + "."));
  }

  private static Optional<InitializationException> tlsFailure(UpstreamCluster upstream) {
    return upstream
        .tlsFailure()
        .map(
            cause ->
                new InitializationException(
                    "upstream_tls_failed",
                    "Cannot connect to the target cluster with TLS: "
                        + cause
                        + ". Check targetCluster.tls."));
  }

  /** Credentials that were revoked while in use must not block an unrelated change. */
  private Optional<InitializationException> rejection(UpstreamCluster upstream) {
    boolean unchanged =
        serving
            .map(Generation::config)
            .filter(current -> current.discoveryProperties().equals(config.discoveryProperties()))
            .filter(current -> current.bootstrapServers().equals(config.bootstrapServers()))
            .isPresent();
    return upstream
        .discoveryError()
        .filter(_ -> upstream.credentialsRejected() && !unchanged)
        .map(
            cause ->
                new InitializationException(
                    "discovery_rejected", "Cannot discover the brokers: " + cause + "."));
  }

  private void failWithPortOwners(PortBindException bindFailure) {
    listenerManager
        .findPortOwners(bindFailure.portsInUse())
        .thenAccept(owners -> promise.setFailure(bindFailure.toInitializationException(owners)));
  }
}
