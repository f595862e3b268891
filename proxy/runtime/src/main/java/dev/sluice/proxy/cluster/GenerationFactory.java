package dev.sluice.proxy.cluster;

import dev.sluice.lifecycle.listener.ListenerKey;
import dev.sluice.proxy.config.InitializationException;
import dev.sluice.proxy.config.NodeAddressMapping;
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

  /** How long to wait for the cluster ID while another generation is serving. */
  private static final Duration DISCOVERY_TIMEOUT = Duration.ofSeconds(2);

  /** The same with discovery credentials, whose login may involve another service. */
  private static final Duration AUTHENTICATED_DISCOVERY_TIMEOUT = Duration.ofSeconds(10);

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
      ConnectionLimiter connectionLimiter) {}

  private final int number;
  private final VirtualClusterConfig config;
  private final List<NodeAddressMapping> gateways;
  private final ClusterResources cluster;
  private final Optional<Generation> serving;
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
    this.promise = network.controlExecutor().newPromise();
  }

  /**
   * Starts the initialization.
   *
   * @param serving the generation that is serving meanwhile, if any, which leaves time to wait for
   *     the cluster ID
   * @param takingOver whether another process is serving meanwhile, which has the same effect
   */
  static GenerationFactory start(
      int number,
      VirtualClusterConfig config,
      List<NodeAddressMapping> gateways,
      ClusterResources cluster,
      Optional<Generation> serving,
      boolean takingOver,
      ListenerManager listenerManager,
      ProxyContext network) {
    var factory =
        new GenerationFactory(
            number, config, gateways, cluster, serving, listenerManager, network, false);
    factory.resolveBootstrapServers(
        serving.isPresent() || takingOver ? discoveryTimeout(config) : Duration.ZERO);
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
            listenerManager,
            network,
            true);
    factory.resolveBootstrapServers(discoveryTimeout(config));
    return factory.future();
  }

  private static Duration discoveryTimeout(VirtualClusterConfig config) {
    return config.discoveryProperties().isPresent()
        ? AUTHENTICATED_DISCOVERY_TIMEOUT
        : DISCOVERY_TIMEOUT;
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

  private void resolveBootstrapServers(Duration discoveryTimeout) {
    UpstreamCluster.resolveBootstrapServers(config, network)
        .addListener(
            (Future<Void> future) -> {
              if (continueOrFail(future)) {
                loadTlsContexts(discoveryTimeout);
              }
            });
  }

  private void loadTlsContexts(Duration discoveryTimeout) {
    TlsContextsFactory.create(
            config, serving.map(Generation::tlsContexts), network.controlExecutor())
        .addListener(
            (Future<TlsContexts> future) -> {
              if (continueOrFail(future)) {
                loadCredentials(future.getNow(), discoveryTimeout);
              }
            });
  }

  private void loadCredentials(TlsContexts tlsContexts, Duration discoveryTimeout) {
    if (config.discoveryProperties().isEmpty()) {
      createFilters(tlsContexts, Optional.empty(), discoveryTimeout);
      return;
    }
    var file = config.discoveryProperties().get().path();
    Promise<DiscoveryCredentials> loaded = network.controlExecutor().newPromise();
    loaded.addListener(
        _ -> {
          if (continueOrFail(loaded)) {
            createFilters(tlsContexts, Optional.of(loaded.getNow()), discoveryTimeout);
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

  private void createFilters(
      TlsContexts tlsContexts,
      Optional<DiscoveryCredentials> credentials,
      Duration discoveryTimeout) {
    var upstream =
        new UpstreamCluster(
            config,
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
            resolveEndpoints(context, discoveryTimeout);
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

  private void resolveEndpoints(SharedConnectionContext context, Duration discoveryTimeout) {
    GatewayEndpoints.resolve(gateways, network.controlExecutor())
        .addListener(
            (Future<GatewayEndpoints> future) -> {
              if (continueOrFail(future)) {
                prevalidateConnections(context, future.getNow(), discoveryTimeout);
              }
            });
  }

  /** Validating thousands of certificate chains would otherwise stall the event loops. */
  private void prevalidateConnections(
      SharedConnectionContext context, GatewayEndpoints endpoints, Duration discoveryTimeout) {
    if (serving.isEmpty() || context.tlsContexts().equals(TlsContexts.PLAINTEXT)) {
      bindListeners(context, endpoints, discoveryTimeout);
      return;
    }
    Promise<Void> validated = network.controlExecutor().newPromise();
    validated.addListener(
        _ -> {
          if (continueOrFail(validated)) {
            bindListeners(context, endpoints, discoveryTimeout);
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

  private void bindListeners(
      SharedConnectionContext context, GatewayEndpoints endpoints, Duration discoveryTimeout) {
    stage = Stage.BINDING;
    listenerManager
        .acquire(dryRun ? List.of() : endpoints.all())
        .addListener(
            (Future<Set<ListenerKey>> future) -> {
              if (future.isSuccess()) {
                var connections = new ConnectionRegistry(context, cluster.connectionLimiter());
                created = new Generation(connections, endpoints, future.getNow());
                discoverBrokers(created, discoveryTimeout, future.getNow());
              } else if (future.cause() instanceof PortBindException bindFailure) {
                failWithPortOwners(bindFailure);
              } else {
                promise.setFailure(future.cause());
              }
            });
  }

  private void discoverBrokers(
      Generation generation, Duration discoveryTimeout, Set<ListenerKey> listenerKeys) {
    stage = Stage.DISCOVERING;
    if (cancelled) {
      promise.setSuccess(generation);
    } else {
      generation
          .upstream()
          .discover(discoveryTimeout)
          .addListener(_ -> onDiscoveryComplete(generation, discoveryTimeout, listenerKeys));
    }
  }

  /**
   * Fails on an upstream TLS error or rejected credentials if another generation is serving, so
   * that a bad configuration does not replace a working one. Otherwise the error is only logged.
   */
  private void onDiscoveryComplete(
      Generation generation, Duration discoveryTimeout, Set<ListenerKey> listenerKeys) {
    // Keeping the serving generation would keep trusting a broker that the new CRLs revoke.
    var tls = generation.tlsContexts().upstreamContext();
    boolean revoked = tls != null && PeerVerifier.of(tls).hasRejectedRevokedCertificate();
    var failure = tlsFailure(generation.upstream()).or(() -> rejection(generation.upstream()));
    if (discoveryTimeout.isZero() || failure.isEmpty() || revoked || promise.isDone()) {
      promise.trySuccess(generation);
      return;
    }
    stage = Stage.BINDING; // Cancellation must wait until the ports are released.
    listenerManager.release(listenerKeys).addListener(_ -> promise.setFailure(failure.get()));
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
