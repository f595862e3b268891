package dev.sluice.proxy.cluster;

import dev.sluice.lifecycle.DurationFormat;
import dev.sluice.lifecycle.listener.ListenerKey;
import dev.sluice.proxy.config.FilterConfig;
import dev.sluice.proxy.config.InitializationException;
import dev.sluice.proxy.config.NodeAddressMapping;
import dev.sluice.proxy.config.RoutingSnapshot;
import dev.sluice.proxy.config.TruncatedListFormat;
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
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Initializes a generation: resolves host names, loads TLS material, creates filters, binds ports
 * and discovers the brokers. Runs on the control thread.
 *
 * <p>All steps share one deadline. Whatever a step acquires is released if the initialization
 * fails, even if the step completes after that.
 */
final class GenerationFactory {

  private static final Duration TIMEOUT = Duration.ofSeconds(30);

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
  private String step = "resolving the bootstrap servers";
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
    var timer =
        network
            .controlExecutor()
            .schedule(this::onTimeout, TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
    promise.addListener(_ -> timer.cancel(false));
  }

  private void onTimeout() {
    fail(
        new InitializationException(
            "timed_out",
            "Initialization timed out after %s while %s."
                .formatted(DurationFormat.format(TIMEOUT), step)));
  }

  private void fail(Throwable cause) {
    if (!promise.isDone() && stage == Stage.DISCOVERING) {
      var _ = listenerManager.release(Objects.requireNonNull(created).listenerKeys());
    }
    promise.tryFailure(cause);
  }

  /** Continues with the result of a step, unless the initialization has ended meanwhile. */
  private <T> void after(Future<T> pending, Consumer<T> next) {
    pending.addListener(
        _ -> {
          try {
            if (!pending.isSuccess()) {
              fail(pending.cause());
            } else if (!promise.isDone()) {
              next.accept(pending.getNow());
            }
          } catch (RuntimeException | Error e) {
            fail(e);
          }
        });
  }

  /** Releases a resource when the initialization fails, or now if it has failed already. */
  private void onFailure(Runnable release) {
    promise.addListener(
        result -> {
          if (!result.isSuccess()) {
            release.run();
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
    after(UpstreamCluster.resolveBootstrapServers(config, network), _ -> loadTlsContexts());
  }

  private void loadTlsContexts() {
    step = "loading the TLS files";
    after(
        TlsContextsFactory.create(config, serving, network.controlExecutor()),
        tlsContexts -> loadCredentials(tlsContexts));
  }

  private void loadCredentials(TlsContexts tlsContexts) {
    if (config.discoveryProperties().isEmpty()) {
      createFilters(tlsContexts, Optional.empty());
      return;
    }
    var file = config.discoveryProperties().get().path();
    Promise<DiscoveryCredentials> loaded = network.controlExecutor().newPromise();
    step = "loading the discovery credentials";
    after(loaded, credentials -> createFilters(tlsContexts, Optional.of(credentials)));
    Thread.ofVirtual()
        .name("credentials-loader")
        .start(
            () -> {
              try {
                loaded.setSuccess(DiscoveryCredentials.load(file, tlsContexts.upstreamContext()));
              } catch (InitializationException | RuntimeException | Error e) {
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
    onFailure(upstream::close);
    step =
        "initializing the filters "
            + TruncatedListFormat.format(
                config.filters().stream().map(FilterConfig::name).toList());
    // Creating a filter may have side effects, such as opening a file.
    var filters =
        dryRun
            ? network.controlExecutor().newSucceededFuture(FilterChain.empty())
            : FilterChainFactory.create(number, config, upstream, network);
    filters.addListener(
        _ -> {
          if (filters.isSuccess()) {
            onFailure(filters.getNow()::close);
          }
        });
    after(
        filters,
        chain -> {
          var context =
              new SharedConnectionContext(
                  number,
                  config,
                  gateways,
                  tlsContexts,
                  chain,
                  upstream,
                  network,
                  cluster.metrics(),
                  cluster.memory(),
                  cluster.logLimiter(),
                  cluster.removedApiLogger(),
                  cluster.reconnectBarrier());
          resolveEndpoints(context);
        });
  }

  private void resolveEndpoints(SharedConnectionContext context) {
    step = "resolving the bind addresses";
    after(
        GatewayEndpoints.resolve(gateways, network.controlExecutor()),
        endpoints ->
            serving
                .flatMap(current -> current.findReassignedPort(gateways))
                .ifPresentOrElse(
                    problem -> fail(new InitializationException("port_reassigned", problem)),
                    () -> prevalidateConnections(context, endpoints)));
  }

  /** Validating thousands of certificate chains would otherwise stall the event loops. */
  private void prevalidateConnections(SharedConnectionContext context, GatewayEndpoints endpoints) {
    if (serving.isEmpty() || context.tlsContexts().equals(TlsContexts.PLAINTEXT)) {
      bindListeners(context, endpoints);
      return;
    }
    Promise<Void> validated = network.controlExecutor().newPromise();
    step = "checking the certificates of open connections";
    after(validated, _ -> bindListeners(context, endpoints));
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

  private void bindListeners(SharedConnectionContext context, GatewayEndpoints endpoints) {
    stage = Stage.BINDING;
    step = "binding the ports";
    listenerManager
        .acquire(dryRun ? List.of() : endpoints.all())
        .addListener(
            (Future<Set<ListenerKey>> future) -> {
              if (future.isSuccess() && promise.isDone()) {
                var _ = listenerManager.release(future.getNow());
              } else if (future.isSuccess()) {
                var connections = new ConnectionRegistry(context, cluster.connectionLimiter());
                created = new Generation(connections, endpoints, future.getNow());
                var generation = created;
                after(future, keys -> discoverBrokers(generation, keys));
              } else if (future.cause() instanceof PortBindException bindFailure) {
                failWithPortOwners(bindFailure);
              } else {
                fail(future.cause());
              }
            });
  }

  private void discoverBrokers(Generation generation, Set<ListenerKey> listenerKeys) {
    stage = Stage.DISCOVERING;
    step = "discovering the brokers";
    if (cancelled) {
      promise.setSuccess(generation);
      return;
    }
    boolean newTarget = previous.filter(routing -> routing.isTargetChanged(config)).isPresent();
    boolean login = previous.isPresent() && config.discoveryProperties().isPresent();
    after(
        generation
            .upstream()
            .discover(newTarget || login ? LONG_DISCOVERY_TIMEOUT : DISCOVERY_TIMEOUT, previous),
        _ -> after(afterEarlierTenants(), _ -> onDiscoveryComplete(generation, listenerKeys)));
  }

  /** The wait is limited, so that a virtual cluster that hangs does not fail this one. */
  private Future<Void> afterEarlierTenants() {
    Promise<Void> done = network.controlExecutor().newPromise();
    var _ =
        cluster
            .clusterIds()
            .afterEarlierTenants(identity)
            .toCompletableFuture()
            .orTimeout(LONG_DISCOVERY_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
            .whenComplete((_, _) -> done.setSuccess(null));
    return done;
  }

  private void onDiscoveryComplete(Generation generation, Set<ListenerKey> listenerKeys) {
    var failure = findUpstreamError(generation).or(this::claimTenant);
    if (failure.isEmpty()) {
      promise.trySuccess(generation);
      return;
    }
    stage = Stage.BINDING; // Cancellation must wait until the ports are released.
    listenerManager.release(listenerKeys).addListener(_ -> fail(failure.get()));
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
        .thenAccept(owners -> fail(bindFailure.toInitializationException(owners)));
  }
}
