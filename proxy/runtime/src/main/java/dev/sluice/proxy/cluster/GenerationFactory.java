package dev.sluice.proxy.cluster;

import static dev.sluice.proxy.net.NettyFutures.toStage;

import dev.sluice.lifecycle.DurationFormat;
import dev.sluice.lifecycle.listener.ListenerKey;
import dev.sluice.proxy.config.FilterConfig;
import dev.sluice.proxy.config.GatewayConfig;
import dev.sluice.proxy.config.InitializationException;
import dev.sluice.proxy.config.NodeAddressMapping;
import dev.sluice.proxy.config.RoutingSnapshot;
import dev.sluice.proxy.config.TruncatedListFormat;
import dev.sluice.proxy.config.VirtualClusterConfig;
import dev.sluice.proxy.connection.ConnectionRegistry;
import dev.sluice.proxy.connection.TrustPolicy;
import dev.sluice.proxy.connection.setup.ConnectionLimiter;
import dev.sluice.proxy.connection.state.ReconnectBarrier;
import dev.sluice.proxy.connection.state.SharedConnectionContext;
import dev.sluice.proxy.filter.FilterChain;
import dev.sluice.proxy.listener.GatewayEndpoint;
import dev.sluice.proxy.listener.GatewayEndpoints;
import dev.sluice.proxy.listener.ListenerManager;
import dev.sluice.proxy.listener.ListenerRegistries;
import dev.sluice.proxy.listener.PortBindException;
import dev.sluice.proxy.login.ClientProperties;
import dev.sluice.proxy.login.LoginRegistry;
import dev.sluice.proxy.memory.MemoryBudget;
import dev.sluice.proxy.memory.MemoryManager;
import dev.sluice.proxy.metrics.DisconnectCause;
import dev.sluice.proxy.metrics.LogRateLimiter;
import dev.sluice.proxy.metrics.RemovedApiVersionLogger;
import dev.sluice.proxy.metrics.VirtualClusterMetrics;
import dev.sluice.proxy.net.ControlExecutor;
import dev.sluice.proxy.net.NettyFutures;
import dev.sluice.proxy.net.ProxyContext;
import dev.sluice.proxy.net.TlsContexts;
import dev.sluice.proxy.tls.FileReference;
import dev.sluice.proxy.tls.PeerVerifier;
import dev.sluice.proxy.upstream.ClusterIdRegistry;
import dev.sluice.proxy.upstream.ClusterIdentity;
import dev.sluice.proxy.upstream.LoginTrial;
import dev.sluice.proxy.upstream.SharedProbes;
import dev.sluice.proxy.upstream.UpstreamCluster;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.netty.util.concurrent.Future;
import io.netty.util.concurrent.Promise;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Prepares one generation. {@link #prepare} lists the steps, which run in sequence on a virtual
 * thread and share one deadline.
 *
 * <p>The deadline and {@link #cancel} do not wait for that thread, which may hang in a filter or in
 * the file system. They complete {@code failure}, which releases everything acquired so far, and at
 * once whatever the current step still acquires.
 *
 * <p>Call the methods on the control thread.
 */
final class GenerationFactory {

  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  /** How long to wait for the brokers, if the generation can serve without them. */
  private static final Duration DISCOVERY_TIMEOUT = Duration.ofSeconds(2);

  /** The same for a new target, a bypass, or a login while another generation or process serves. */
  private static final Duration LONG_DISCOVERY_TIMEOUT = Duration.ofSeconds(10);

  /** Why a generation is prepared. */
  enum Purpose {
    /** The generation is going to serve clients. */
    SERVE,
    /** The filters and ports are omitted, so the generation must never serve. */
    DRY_RUN
  }

  /** The resources that all generations of a virtual cluster share. */
  record ClusterResources(
      ProxyContext proxy,
      ListenerManager listeners,
      VirtualClusterMetrics metrics,
      MemoryBudget memory,
      LogRateLimiter<DisconnectCause> logLimiter,
      RemovedApiVersionLogger removedApiLogger,
      ReconnectBarrier reconnectBarrier,
      ConnectionLimiter connectionLimiter,
      ClusterRegistries registries) {

    static ClusterResources create(
        ProxyContext proxy,
        ListenerManager listeners,
        VirtualClusterMetrics metrics,
        MemoryBudget memory,
        ClusterRegistries registries) {
      var logLimiter =
          new LogRateLimiter<>(
              DisconnectCause.class, proxy.config().logRateLimitInterval(), System::nanoTime);
      return new ClusterResources(
          proxy,
          listeners,
          metrics,
          memory,
          logLimiter,
          new RemovedApiVersionLogger(System::nanoTime),
          new ReconnectBarrier(),
          new ConnectionLimiter(),
          registries);
    }

    /**
     * Returns resources that leave no trace, for the dry run of a virtual cluster that is not
     * serving.
     */
    static ClusterResources temporary(
        VirtualClusterConfig config, ClusterRegistries registries, ProxyContext proxy) {
      return create(
          proxy,
          new ListenerManager(config.name(), proxy, new ListenerRegistries()),
          new VirtualClusterMetrics(
              new SimpleMeterRegistry(), config.name(), () -> 0, config::limits),
          new MemoryManager(0).register(OptionalLong.empty()),
          registries);
    }

    ClusterIdRegistry clusterIds() {
      return registries.clusterIds();
    }
  }

  private final int number;
  private final VirtualClusterConfig config;
  private final List<NodeAddressMapping> gateways;
  private final ClusterResources cluster;
  private final Optional<Generation> serving;
  private final Optional<RoutingSnapshot> previous;
  private final Baseline baseline;
  private final boolean dryRun;
  private final ProxyContext proxy;
  private final ClusterIdentity identity;
  private final long createdNanos = System.nanoTime();
  private final Promise<Generation> result;

  /** Completes, on the control thread, with the reason why the preparation has ended early. */
  private final CompletableFuture<Throwable> failure = new CompletableFuture<>();

  /** The ports that are held or being bound. Used only on the control thread. */
  private CompletableFuture<Set<ListenerKey>> ports = CompletableFuture.completedFuture(Set.of());

  private volatile String step = "resolving the bootstrap servers";

  /**
   * Creates the factory of one generation.
   *
   * @param serving the generation that is serving meanwhile, if any
   * @param previous the routing of that generation, or of a process that is serving meanwhile
   */
  GenerationFactory(
      int number,
      VirtualClusterConfig config,
      List<NodeAddressMapping> gateways,
      ClusterResources cluster,
      Optional<Generation> serving,
      Optional<RoutingSnapshot> previous,
      Baseline baseline,
      Purpose purpose) {
    this.baseline = baseline;
    this.number = number;
    this.config = config;
    this.gateways = gateways;
    this.cluster = cluster;
    this.serving = serving;
    this.previous = previous;
    this.dryRun = purpose == Purpose.DRY_RUN;
    this.proxy = cluster.proxy();
    this.identity = cluster.clusterIds().open(config);
    this.result = proxy.controlExecutor().newPromise();
    onFailure(identity::close);
  }

  /** Starts the preparation. If it fails, it does so after its ports have closed. */
  Future<Generation> start() {
    var control = proxy.controlExecutor();
    var timer = control.schedule(this::onTimeout, TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
    NettyFutures.runBlocking("prepare-" + config.name(), control, this::prepare)
        .addListener(this::finish);
    return result.addListener(_ -> timer.cancel(false));
  }

  /** Fails the preparation, unless it has ended, and returns its result. */
  Future<Generation> cancel() {
    fail(new CancellationException("Initialization was canceled"));
    return result;
  }

  private Generation prepare() throws Exception {
    // An outage of the DNS must not keep a change from a virtual cluster that is serving.
    if (serving
        .filter(current -> current.config().bootstrapServers().equals(config.bootstrapServers()))
        .isEmpty()) {
      await(() -> toStage(UpstreamCluster.resolveBootstrapServers(config, proxy)));
    }

    begin("loading the TLS files");
    var probes =
        cluster
            .registries()
            .probes()
            .subscribe(config, createdNanos, serving.map(Generation::upstream));
    var tls = TlsContextsFactory.load(config, serving, cluster.registries().crls());

    begin("loading the discovery credentials");
    var credentials = loadCredentials(tls);
    begin("loading the logins");
    var logins = new LoginRegistry(config, serving.map(Generation::logins), proxy.clock());
    onFailure(logins::close);
    var upstream = onControlThread(() -> createUpstream(tls, credentials, probes));

    var filterNames = config.filters().stream().map(FilterConfig::name).toList();
    begin("initializing the filters " + TruncatedListFormat.format(filterNames));
    // Creating a filter may have side effects, such as opening a file.
    var filters =
        dryRun ? FilterChain.empty() : FilterChainFactory.create(number, config, upstream, proxy);
    onFailure(filters::close);
    var context = createContext(tls, filters, upstream, logins);

    begin("resolving the bind addresses");
    var endpoints =
        await(() -> toStage(GatewayEndpoints.resolve(gateways, proxy.controlExecutor())));
    failIfPresent(findReassignedPort(context));

    begin("checking the certificates of open connections");
    if (serving.isPresent() && !tls.equals(TlsContexts.PLAINTEXT)) {
      // Validating thousands of certificate chains would otherwise stall the event loops.
      serving.get().connections().prevalidate(new TrustPolicy(context, endpoints));
    }

    begin("binding the ports");
    var listenerKeys = bind(dryRun ? List.of() : endpoints.all());

    begin("discovering the brokers");
    await(() -> toStage(upstream.discover(discoveryTimeout(), previous)));
    await(this::afterEarlierTenants);
    failIfPresent(onControlThread(() -> findUpstreamError(context).or(this::claimTenant)));

    var warnings = List.<String>of();
    if (!config.logins().isEmpty()) {
      begin("trying the logins, which needs every broker and the identity provider");
      verifyLogins(context);
      begin("comparing the permissions of the previous and the new logins");
      warnings = comparePermissions(context);
    }
    var bypasses = new ArrayList<GatewayBypass>();
    for (var gateway : gateways) {
      if (gateway.config().isBypassed()) {
        begin("checking the brokers' client addresses");
        bypasses.add(bypass(gateway, upstream));
      }
    }
    // A revocation since the files were loaded has not reached this generation.
    var _ = newContexts(tls).reloadCrls();
    var _ = logins.reloadUsers();
    var connections = new ConnectionRegistry(context, cluster.connectionLimiter());
    return new Generation(connections, endpoints, listenerKeys, bypasses, warnings);
  }

  private TlsContexts newContexts(TlsContexts tls) {
    return tls.without(serving.map(Generation::tlsContexts).orElse(TlsContexts.PLAINTEXT));
  }

  /** Unverified addresses fail only a new bypass, and not the startup or an unrelated change. */
  private GatewayBypass bypass(NodeAddressMapping gateway, UpstreamCluster upstream)
      throws Exception {
    var obstacle = config.findBypassObstacle(gateway.config());
    if (obstacle.isEmpty() && serving.isPresent()) {
      // A reload can restore a filter or a login only while the clients are still here.
      var current = serving.get().config();
      obstacle =
          current
              .findBypassObstacle(gateway.config())
              .map(reason -> "in the running configuration, " + reason);
    }
    failIfPresent(obstacle.map(reason -> bypassRefused(gateway, reason)));
    var bypass = new GatewayBypass(config.name(), gateway, upstream, proxy);
    boolean unchanged =
        serving.isPresent()
            ? onControlThread(() -> bypass.inherit(serving.get()))
            : baseline.hasBypass(gateway.config());
    try {
      await(
          () -> toStage(bypass.lookUp(serving.stream().flatMap(it -> it.connections().stream()))));
    } catch (IOException e) {
      if (!unchanged) {
        throw bypassRefused(gateway, e.getMessage());
      }
      proxy.controlExecutor().execute(() -> bypass.warn(e));
    }
    return bypass;
  }

  private static InitializationException bypassRefused(
      NodeAddressMapping gateway, @Nullable String reason) {
    return new InitializationException(
        "bypass_refused", "Cannot bypass %s: %s.".formatted(gateway, reason));
  }

  /** The {@link LoginMonitor} tries the unchanged logins later, and only warns about them. */
  private void verifyLogins(SharedConnectionContext context) throws Exception {
    var errors = await(() -> findLoginErrors(context));
    if (!errors.isEmpty()) {
      throw new InitializationException(
          "login_failed", "Cannot use the logins: " + TruncatedListFormat.format(errors) + ".");
    }
  }

  private CompletionStage<List<String>> findLoginErrors(SharedConnectionContext context) {
    // Only the loaded key shows whether the proxy's own certificate has another subject.
    boolean newSubject =
        serving
            .filter(
                current -> current.config().bootstrapServers().equals(config.bootstrapServers()))
            .filter(current -> !context.hasSameUpstreamSettings(current.connections().context()))
            .isPresent();
    var changed =
        (newSubject ? Baseline.NONE : baseline)
            .findChangedClients(config).stream()
                .flatMap(client -> context.logins().loginOf(client).stream())
                .distinct()
                .toList();
    var issuerError =
        baseline.changesIssuer(config)
            ? context.logins().findSigningKeysProblem()
            : CompletableFuture.completedFuture(Optional.<String>empty());
    return toStage(LoginTrial.run(context.upstream(), changed, proxy.workerGroup().next()))
        .thenCombine(
            issuerError,
            (logins, issuer) -> Stream.concat(logins.values().stream(), issuer.stream()).toList());
  }

  private List<String> comparePermissions(SharedConnectionContext context) throws Exception {
    if (serving.isPresent()) {
      var current = serving.get();
      boolean sameCluster =
          !current.routing().isTargetChanged(config)
              || current.clusterId().equals(context.upstream().clusterId());
      return sameCluster
          ? await(
              () -> new PermissionComparison(current.upstream(), current.logins(), context).run())
          : List.of();
    }
    var before = baseline.findTarget(config).filter(it -> !it.logins().equals(config.logins()));
    var logins = before.flatMap(it -> LoginRegistry.tryLoadBrokerLogins(it, proxy.clock()));
    if (logins.isEmpty()) {
      return List.of();
    }
    try (var previousLogins = logins.get()) {
      return await(
          () -> new PermissionComparison(context.upstream(), previousLogins, context).run());
    }
  }

  private void finish(Future<? super Generation> prepared) {
    if (!prepared.isSuccess()) {
      fail(prepared.cause());
    } else if (!failure.isDone()) {
      identity.onInitialized();
      result.setSuccess((Generation) prepared.getNow());
    }
  }

  private void onTimeout() {
    fail(
        new InitializationException(
            "timed_out",
            "Initialization timed out after %s while %s."
                .formatted(DurationFormat.format(TIMEOUT), step)));
  }

  private void fail(Throwable cause) {
    if (!result.isDone() && failure.complete(cause)) {
      // Binding is quick, so this can wait for it to know which ports are held.
      var _ =
          ports
              .thenCompose(keys -> toStage(cluster.listeners().release(keys)))
              .whenComplete((_, _) -> result.setFailure(cause));
    }
  }

  /** Releases a resource when the preparation fails, or now if it has failed already. */
  private void onFailure(Runnable release) {
    var _ = failure.thenRun(() -> ControlExecutor.runGuarded(release));
  }

  private void begin(String nextStep) {
    checkNotFailed();
    step = nextStep;
  }

  private void checkNotFailed() {
    if (failure.isDone()) {
      throw new CancellationException();
    }
  }

  /**
   * Starts an action on the control thread and waits for its result, unless a failure comes first.
   */
  private <T> T await(Supplier<CompletionStage<T>> action) throws Exception {
    var stage =
        CompletableFuture.completedFuture(action)
            .thenComposeAsync(
                start -> {
                  checkNotFailed();
                  return start.get();
                },
                proxy.controlExecutor());
    onFailure(() -> stage.cancel(false));
    try {
      return stage.get();
    } catch (ExecutionException e) {
      throw e.getCause() instanceof Exception cause ? cause : e;
    }
  }

  private <T> T onControlThread(Supplier<T> action) throws Exception {
    return await(() -> CompletableFuture.completedFuture(action.get()));
  }

  private static void failIfPresent(Optional<InitializationException> problem)
      throws InitializationException {
    if (problem.isPresent()) {
      throw problem.get();
    }
  }

  private Optional<ClientProperties> loadCredentials(TlsContexts tls)
      throws InitializationException {
    // Newer content of the file may be meant for the brokers of a configuration that is not
    // applied.
    var loaded =
        serving
            .filter(
                current ->
                    current.config().discoveryProperties().equals(config.discoveryProperties()))
            .flatMap(current -> current.upstream().credentials());
    if (loaded.isPresent()) {
      return Optional.of(loaded.get().withTls(tls.upstreamContext()));
    }
    var file = config.discoveryProperties();
    return file.isEmpty()
        ? Optional.empty()
        : Optional.of(ClientProperties.load(file.get().path(), tls.upstreamContext()));
  }

  private UpstreamCluster createUpstream(
      TlsContexts tls, Optional<ClientProperties> credentials, SharedProbes.Subscription probes) {
    var upstream =
        new UpstreamCluster(
            config,
            identity,
            dryRun ? List.of() : gateways, // Discovery would assign and log their ports.
            tls,
            credentials,
            probes,
            proxy,
            cluster.metrics()::recordLimitReached);
    onFailure(upstream::close);
    return upstream;
  }

  private SharedConnectionContext createContext(
      TlsContexts tls, FilterChain filters, UpstreamCluster upstream, LoginRegistry logins) {
    return new SharedConnectionContext(
        number,
        config,
        gateways,
        tls,
        filters,
        upstream,
        logins,
        cluster.registries().loginScheduler(),
        proxy,
        cluster.metrics(),
        cluster.memory(),
        cluster.logLimiter(),
        cluster.removedApiLogger(),
        cluster.reconnectBarrier());
  }

  /** A generation that knows no brokers has not given clients any broker's port. */
  private Optional<InitializationException> findReassignedPort(SharedConnectionContext context) {
    var remedy = ". Add IDs at the end of nodeIdRanges, or move to unused ports.";
    return serving
        .map(Generation::routing)
        .filter(routing -> !routing.brokers().isEmpty())
        .flatMap(routing -> routing.findReassignedPort(List.of(Generation.routing(context))))
        .map(problem -> new InitializationException("port_reassigned", problem + remedy));
  }

  private Set<ListenerKey> bind(Collection<GatewayEndpoint> endpoints) throws Exception {
    try {
      return await(() -> ports = toStage(cluster.listeners().acquire(endpoints)));
    } catch (PortBindException e) {
      throw e.toInitializationException(
          onControlThread(() -> cluster.listeners().findPortOwners(e.portsInUse())));
    }
  }

  private boolean hasBypass() {
    return config.gateways().stream().anyMatch(GatewayConfig::isBypassed);
  }

  private Duration discoveryTimeout() {
    boolean newTarget = previous.filter(routing -> routing.isTargetChanged(config)).isPresent();
    boolean login = previous.isPresent() && config.discoveryProperties().isPresent();
    return newTarget || login || hasBypass() ? LONG_DISCOVERY_TIMEOUT : DISCOVERY_TIMEOUT;
  }

  /** The wait is limited, so that a virtual cluster that hangs does not fail this one. */
  private CompletionStage<Boolean> afterEarlierTenants() {
    return cluster
        .clusterIds()
        .afterEarlierTenants(identity)
        .toCompletableFuture()
        .thenApply(_ -> true)
        .completeOnTimeout(false, LONG_DISCOVERY_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
  }

  /**
   * A TLS error or rejected credentials count only if another generation or process is serving, so
   * that a bad configuration does not replace a working one. Otherwise they are only logged.
   */
  private Optional<InitializationException> findUpstreamError(SharedConnectionContext context) {
    var upstream = context.upstream();
    // Keeping the serving generation would keep trusting a broker that the new CRLs revoke.
    var tls = newContexts(context.tlsContexts()).upstreamContext();
    if (tls != null && PeerVerifier.of(tls).hasRejectedRevokedCertificate()) {
      return Optional.empty();
    }
    boolean wasAnonymous =
        serving.filter(current -> current.upstream().allowsAnonymousClients()).isPresent();
    // Settings that are already in use are not the cause, and must not block an unrelated change.
    boolean sameSettings =
        serving.filter(current -> current.upstream().hasSameSettings(upstream)).isPresent();
    var error =
        sameSettings ? rejection(upstream) : tlsFailure(upstream).or(() -> rejection(upstream));
    if (error.isPresent() && previous.isPresent()) {
      return error;
    }
    return upstream.findTargetError(previous, wasAnonymous);
  }

  private Optional<InitializationException> claimTenant() {
    // A dry run asks afterwards, because only its caller knows which tenants would be gone by then.
    return dryRun ? Optional.empty() : identity.claim().map(GenerationFactory::tenantOverlap);
  }

  static InitializationException tenantOverlap(String overlap) {
    return new InitializationException("tenant_overlap", "The " + overlap + ".");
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

  /**
   * Credentials that were revoked while in use must not block an unrelated change. New content of
   * the same file replaces working credentials only after a broker has accepted it.
   */
  private Optional<InitializationException> rejection(UpstreamCluster upstream) {
    var inUse =
        serving
            .map(Generation::config)
            .filter(current -> current.bootstrapServers().equals(config.bootstrapServers()))
            .flatMap(VirtualClusterConfig::discoveryProperties);
    var next = config.discoveryProperties();
    if (inUse.equals(next)) {
      return Optional.empty();
    }
    boolean renewed = inUse.map(FileReference::path).equals(next.map(FileReference::path));
    if (!upstream.credentialsRejected() && (!renewed || upstream.hasDiscovered())) {
      return Optional.empty();
    }
    return Optional.of(
        new InitializationException(
            "discovery_rejected",
            "Cannot discover the brokers: "
                + upstream.discoveryError().orElse("no broker has responded")
                + "."));
  }
}
