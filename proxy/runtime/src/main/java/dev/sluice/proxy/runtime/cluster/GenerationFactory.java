// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.cluster;

import static dev.sluice.proxy.runtime.net.NettyFutures.toStage;
import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.sluice.proxy.lifecycle.DurationFormat;
import dev.sluice.proxy.lifecycle.listener.ListenerKey;
import dev.sluice.proxy.runtime.config.FilterConfig;
import dev.sluice.proxy.runtime.config.GatewayConfig;
import dev.sluice.proxy.runtime.config.InitializationException;
import dev.sluice.proxy.runtime.config.NodeAddressMapping;
import dev.sluice.proxy.runtime.config.RoutingSnapshot;
import dev.sluice.proxy.runtime.config.TruncatedListFormat;
import dev.sluice.proxy.runtime.config.VirtualClusterConfig;
import dev.sluice.proxy.runtime.connection.ClientConnection;
import dev.sluice.proxy.runtime.connection.ConnectionRegistry;
import dev.sluice.proxy.runtime.connection.TrustPolicy;
import dev.sluice.proxy.runtime.connection.setup.ConnectionLimiter;
import dev.sluice.proxy.runtime.connection.state.ReconnectBarrier;
import dev.sluice.proxy.runtime.connection.state.SharedConnectionContext;
import dev.sluice.proxy.runtime.filterchain.FilterChain;
import dev.sluice.proxy.runtime.listener.GatewayEndpoint;
import dev.sluice.proxy.runtime.listener.GatewayEndpoints;
import dev.sluice.proxy.runtime.listener.ListenerManager;
import dev.sluice.proxy.runtime.listener.ListenerRegistries;
import dev.sluice.proxy.runtime.listener.PortBindException;
import dev.sluice.proxy.runtime.login.BrokerLogin;
import dev.sluice.proxy.runtime.login.ClientProperties;
import dev.sluice.proxy.runtime.login.LoginRegistry;
import dev.sluice.proxy.runtime.memory.MemoryBudget;
import dev.sluice.proxy.runtime.memory.MemoryManager;
import dev.sluice.proxy.runtime.metrics.DisconnectCause;
import dev.sluice.proxy.runtime.metrics.LogRateLimiter;
import dev.sluice.proxy.runtime.metrics.RemovedApiVersionLogger;
import dev.sluice.proxy.runtime.metrics.VirtualClusterMetrics;
import dev.sluice.proxy.runtime.net.ControlExecutor;
import dev.sluice.proxy.runtime.net.NettyFutures;
import dev.sluice.proxy.runtime.net.ProxyContext;
import dev.sluice.proxy.runtime.net.TlsContexts;
import dev.sluice.proxy.runtime.tls.FileReference;
import dev.sluice.proxy.runtime.tls.PeerVerifier;
import dev.sluice.proxy.runtime.upstream.AddressMappingTrial;
import dev.sluice.proxy.runtime.upstream.Admission;
import dev.sluice.proxy.runtime.upstream.ClusterIdRegistry;
import dev.sluice.proxy.runtime.upstream.ClusterIdentity;
import dev.sluice.proxy.runtime.upstream.GatewayAddresses;
import dev.sluice.proxy.runtime.upstream.LoginTrial;
import dev.sluice.proxy.runtime.upstream.SharedProbes;
import dev.sluice.proxy.runtime.upstream.UpstreamCluster;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.netty.util.concurrent.Future;
import io.netty.util.concurrent.Promise;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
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
 * the file system. Instead, each step registers its resources with {@link #onFailure}. A failure
 * releases the registered resources, and a resource that is registered later is released at once.
 *
 * <p>Call the methods on the control thread.
 */
final class GenerationFactory {

  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  /** How long to wait for the brokers, if the generation can serve without them. */
  private static final Duration DISCOVERY_TIMEOUT = Duration.ofSeconds(2);

  /** How long to wait for the brokers, if their answer decides whether a change is accepted. */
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
          new LogRateLimiter<DisconnectCause>(
              proxy.config().logRateLimitInterval(), System::nanoTime);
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
     * Returns resources for the dry run of a virtual cluster that is not serving. They publish no
     * metrics and take none of the proxy's memory budget.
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

  /** The generation that serves clients during this preparation, if any. */
  private final Optional<Generation> serving;

  /** The routing of the serving generation or, in a take-over, of the previous process. */
  private final Optional<RoutingSnapshot> servingRouting;

  private final PreviousConfig previousConfig;

  /** Whether the generation will get the addresses of brokers that were known before a stop. */
  private final boolean knowsBrokers;

  private final boolean dryRun;
  private final ProxyContext proxy;
  private final ClusterIdentity identity;
  private final long createdNanos = System.nanoTime();
  private final Promise<Generation> result;

  /** Completes, on the control thread, with the reason why the preparation has ended early. */
  private final CompletableFuture<Throwable> failure = new CompletableFuture<>();

  /** The ports that are held or being bound. Used only on the control thread. */
  private CompletableFuture<Set<ListenerKey>> ports = completedFuture(Set.of());

  /** The current step, which the message of a timeout names. */
  private volatile String step = "resolving the bootstrap servers";

  GenerationFactory(
      int number,
      VirtualClusterConfig config,
      List<NodeAddressMapping> gateways,
      ClusterResources cluster,
      Optional<Generation> serving,
      Optional<RoutingSnapshot> servingRouting,
      PreviousConfig previousConfig,
      boolean knowsBrokers,
      Purpose purpose) {
    this.knowsBrokers = knowsBrokers;
    this.previousConfig = previousConfig;
    this.number = number;
    this.config = config;
    this.gateways = gateways;
    this.cluster = cluster;
    this.serving = serving;
    this.servingRouting = servingRouting;
    this.dryRun = purpose == Purpose.DRY_RUN;
    this.proxy = cluster.proxy();
    this.identity = cluster.clusterIds().open(config);
    this.result = proxy.controlExecutor().newPromise();
    onFailure(identity::close);
  }

  /** Starts the preparation. A failure is reported only after the ports have closed again. */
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

  /** Runs all steps. Blocks the virtual thread, and throws at the first step that fails. */
  private Generation prepare() throws Exception {
    // Resolve only new bootstrap servers. Neither a DNS outage nor a server that has left may block
    // a reload or a start, as long as other brokers are known.
    if (!isServingSameBootstrapServers() && !knowsBrokers) {
      await(() -> toStage(UpstreamCluster.resolveBootstrapServers(config, proxy)));
    }

    begin("loading the TLS files");
    var servingUpstream = serving.map(Generation::upstream);
    var probes = cluster.registries().probes().subscribe(config, createdNanos, servingUpstream);
    var tls = TlsContextsFactory.load(config, serving, cluster.registries().crls());

    begin("loading the discovery credentials");
    var credentials = loadDiscoveryCredentials();
    begin("loading the logins");
    var logins = new LoginRegistry(config, serving.map(Generation::logins), proxy.clock());
    onFailure(logins::close);
    begin("resolving the bind addresses");
    var endpoints =
        await(() -> toStage(GatewayEndpoints.resolve(gateways, proxy.controlExecutor())));
    var ownGateways = GatewayAddresses.of(endpoints.hostsBySocket());
    var upstream = onControlThread(() -> createUpstream(ownGateways, tls, credentials, probes));

    var filterNames = config.filters().stream().map(FilterConfig::name).toList();
    begin("initializing the filters " + TruncatedListFormat.format(filterNames));
    // Creating a filter may have side effects, such as opening a file.
    var filters =
        dryRun ? FilterChain.empty() : FilterChainFactory.create(number, config, upstream, proxy);
    onFailure(filters::close);
    var context = createContext(tls, filters, upstream, logins);

    verifyPortsKeepTheirBrokers(context);

    begin("checking the certificates of open connections");
    if (serving.isPresent() && !tls.equals(TlsContexts.PLAINTEXT)) {
      // Validating thousands of certificate chains would otherwise stall the event loops.
      serving.get().connections().prevalidate(new TrustPolicy(context, endpoints));
    }

    begin("binding the ports");
    var listenerKeys = bind(dryRun ? List.of() : endpoints.all());

    begin("discovering the brokers");
    await(() -> toStage(upstream.discover(discoveryTimeout(), servingRouting)));
    verifyNoNewLoop(upstream);
    await(this::afterEarlierTenants);
    var targetError = onControlThread(() -> claimTargetOrFindError(context));
    if (targetError.isPresent()) {
      throw targetError.get();
    }

    if (serving.isPresent()) {
      begin("trying the changed address mappings");
      verifyAddressMappings(serving.get(), upstream);
    }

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
        bypasses.add(prepareBypass(gateway, upstream));
      }
    }
    // Read the CRLs and the users file again. If they were edited during this preparation, the edit
    // was applied only to the generations that already existed.
    var _ = newlyLoadedContexts(tls).reloadCrls();
    var _ = logins.reloadUsers();
    var connections = new ConnectionRegistry(context, cluster.connectionLimiter());
    return new Generation(connections, endpoints, listenerKeys, bypasses, warnings);
  }

  private boolean isServingSameBootstrapServers() {
    if (serving.isEmpty()) {
      return false;
    }
    var current = serving.get().config();
    return current.bootstrapServers().equals(config.bootstrapServers())
        && current.bootstrapConnectAddresses().equals(config.bootstrapConnectAddresses());
  }

  /** Returns the TLS contexts that this generation does not share with the serving one. */
  private TlsContexts newlyLoadedContexts(TlsContexts tls) {
    return tls.without(serving.map(Generation::tlsContexts).orElse(TlsContexts.PLAINTEXT));
  }

  /**
   * Looks up the broker addresses to which a gateway with {@code bypass} sends its clients. A
   * failed lookup rejects a new bypass. For an existing bypass it is only logged, so that it cannot
   * block a start or an unrelated change.
   */
  private GatewayBypass prepareBypass(NodeAddressMapping gateway, UpstreamCluster upstream)
      throws Exception {
    verifyBypassIsAllowed(gateway);
    var bypass = new GatewayBypass(config.name(), gateway, upstream, proxy);
    boolean alreadyBypassed;
    if (serving.isPresent()) {
      alreadyBypassed = onControlThread(() -> bypass.inherit(serving.get()));
    } else {
      alreadyBypassed = previousConfig.hasBypass(gateway.config());
    }
    try {
      await(() -> toStage(bypass.lookUp(openConnections())));
    } catch (IOException e) {
      if (!alreadyBypassed) {
        throw bypassRefused(gateway, e.getMessage());
      }
      proxy.controlExecutor().execute(() -> bypass.warn(e));
    }
    return bypass;
  }

  private Stream<ClientConnection> openConnections() {
    return serving.isPresent() ? serving.get().connections().stream() : Stream.empty();
  }

  /** Refuses to send clients directly to the brokers if they depend on a filter or a login. */
  private void verifyBypassIsAllowed(NodeAddressMapping gateway) throws InitializationException {
    var obstacle = config.findBypassObstacle(gateway.config());
    if (obstacle.isPresent()) {
      throw bypassRefused(gateway, obstacle.get());
    }
    if (serving.isEmpty()) {
      return;
    }
    // Do not let one reload both remove a filter or login and send the clients directly to the
    // brokers. If the removal is a mistake, it can be undone only while the clients still use the
    // proxy.
    var runningObstacle = serving.get().config().findBypassObstacle(gateway.config());
    if (runningObstacle.isPresent()) {
      throw bypassRefused(gateway, "in the running configuration, " + runningObstacle.get());
    }
  }

  private static InitializationException bypassRefused(
      NodeAddressMapping gateway, @Nullable String reason) {
    return new InitializationException(
        "bypass_refused", "Cannot bypass %s: %s.".formatted(gateway, reason));
  }

  /**
   * Fails unless the new and changed logins work. The {@link LoginMonitor} tries the unchanged
   * logins later, and only warns about them.
   */
  private void verifyLogins(SharedConnectionContext context) throws Exception {
    var errors = await(() -> findLoginErrors(context));
    if (!errors.isEmpty()) {
      throw new InitializationException(
          "login_failed", "Cannot use the logins: " + TruncatedListFormat.format(errors) + ".");
    }
  }

  private CompletionStage<List<String>> findLoginErrors(SharedConnectionContext context) {
    var changedLogins = findChangedLogins(context);
    CompletionStage<Optional<String>> issuerError = completedFuture(Optional.empty());
    if (previousConfig.changesIssuer(config)) {
      issuerError = context.logins().findSigningKeysProblem();
    }
    var loginErrors =
        toStage(LoginTrial.run(context.upstream(), changedLogins, proxy.workerGroup().next()));
    return loginErrors.thenCombine(
        issuerError,
        (byLogin, issuer) -> Stream.concat(byLogin.values().stream(), issuer.stream()).toList());
  }

  private List<BrokerLogin> findChangedLogins(SharedConnectionContext context) {
    // If the proxy's own client certificate was replaced, the brokers may see another principal, so
    // try all logins again. The file's path may be the same, so compare the loaded TLS settings.
    boolean upstreamTlsChanged =
        isServingSameBootstrapServers()
            && !context.hasSameUpstreamSettings(serving.get().connections().context());
    var comparedWith = upstreamTlsChanged ? PreviousConfig.NONE : previousConfig;
    var logins = new LinkedHashSet<BrokerLogin>();
    for (var client : comparedWith.findChangedClients(config)) {
      context.logins().loginOf(client).ifPresent(logins::add);
    }
    return List.copyOf(logins);
  }

  /** Returns warnings about the permissions that clients lose with their new broker logins. */
  private List<String> comparePermissions(SharedConnectionContext context) throws Exception {
    if (serving.isEmpty()) {
      return comparePermissionsWithPreviousConfig(context);
    }
    var current = serving.get();
    boolean movesToAnotherCluster =
        current.routing().isTargetChanged(config)
            && !current.clusterId().equals(context.upstream().clusterId());
    if (movesToAnotherCluster) {
      return List.of();
    }
    return await(
        () -> new PermissionComparison(current.upstream(), current.logins(), context).run());
  }

  /** Loads the previous logins just for the comparison, because no serving generation has them. */
  private List<String> comparePermissionsWithPreviousConfig(SharedConnectionContext context)
      throws Exception {
    var previous = previousConfig.configIfSameTarget(config);
    if (previous.isEmpty() || previous.get().logins().equals(config.logins())) {
      return List.of();
    }
    var logins = LoginRegistry.tryLoadBrokerLogins(previous.get(), proxy.clock());
    if (logins.isEmpty()) {
      return List.of();
    }
    try (var previousLogins = logins.get()) {
      return await(
          () -> new PermissionComparison(context.upstream(), previousLogins, context).run());
    }
  }

  /** Publishes the result of {@link #prepare}, unless a timeout or a cancellation came first. */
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

  /** Releases all resources, and then fails the result. Only the first failure counts. */
  private void fail(Throwable cause) {
    if (result.isDone()) {
      return;
    }
    boolean firstFailure = failure.complete(cause); // Runs the actions of onFailure.
    if (!firstFailure) {
      return;
    }
    // A bind in progress ends quickly, and only its result says which ports to release.
    var portsClosed = ports.thenCompose(keys -> toStage(cluster.listeners().release(keys)));
    var _ = portsClosed.whenComplete((_, _) -> result.setFailure(cause));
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
   * Starts an action on the control thread, and blocks the virtual thread until the action
   * completes. A timeout or cancellation of the preparation ends the wait with an exception.
   */
  private <T> T await(Supplier<CompletionStage<T>> action) throws Exception {
    CompletableFuture<T> stage =
        completedFuture(action).thenComposeAsync(this::startUnlessFailed, proxy.controlExecutor());
    onFailure(() -> stage.cancel(false));
    try {
      return stage.get();
    } catch (ExecutionException e) {
      throw e.getCause() instanceof Exception cause ? cause : e;
    }
  }

  private <T> CompletionStage<T> startUnlessFailed(Supplier<CompletionStage<T>> action) {
    checkNotFailed();
    return action.get();
  }

  private <T> T onControlThread(Supplier<T> action) throws Exception {
    return await(() -> completedFuture(action.get()));
  }

  private Optional<BrokerLogin> loadDiscoveryCredentials() throws InitializationException {
    var file = config.discoveryProperties();
    if (file.isEmpty()) {
      return Optional.empty();
    }
    var tls = config.upstreamTls();
    // Credentials in use are not read again. The file may already hold the password for the brokers
    // of a configuration that is not applied yet, and the current brokers must not get it.
    if (serving.isPresent() && serving.get().config().discoveryProperties().equals(file)) {
      var inUse = serving.get().upstream().credentials();
      if (inUse.isPresent()) {
        var properties = inUse.get().properties().withTls(tls.isPresent());
        return Optional.of(BrokerLogin.forDiscovery(properties, tls));
      }
    }
    var properties = ClientProperties.load(file.get().path(), tls.isPresent());
    return Optional.of(BrokerLogin.forDiscovery(properties, tls));
  }

  private UpstreamCluster createUpstream(
      GatewayAddresses ownGateways,
      TlsContexts tls,
      Optional<BrokerLogin> credentials,
      SharedProbes.Subscription probes) {
    var upstream =
        new UpstreamCluster(
            config,
            identity,
            dryRun ? List.of() : gateways, // Discovery would assign and log their ports.
            ownGateways,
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

  /**
   * Fails if brokers advertise the virtual cluster's own gateways, and either no other broker is
   * usable or a change would introduce the loop. Clients can still use the other brokers, so one
   * looping broker blocks neither a start nor an unrelated change.
   */
  private void verifyNoNewLoop(UpstreamCluster upstream) throws InitializationException {
    var looping = upstream.findLoopingBrokers();
    if (looping.isEmpty()) {
      return;
    }
    if (isServingSameBootstrapServers()) {
      looping.keySet().removeAll(serving.get().upstream().findLoopingBrokers().keySet());
    } else {
      boolean changesTarget =
          servingRouting.isPresent() && servingRouting.get().isTargetChanged(config);
      boolean hasUsableBroker = looping.size() < upstream.brokers().liveBrokers().size();
      if (hasUsableBroker && !changesTarget) {
        return;
      }
    }
    var broker = looping.firstEntry();
    if (broker != null) {
      throw new InitializationException(
          "target_loop",
          "Broker %d advertises %s, which leads to this virtual cluster's own gateway, so the proxy would connect to itself. Set targetCluster.bootstrapServers to a listener for which advertised.listeners has the brokers' own addresses."
              .formatted(broker.getKey(), broker.getValue()));
    }
  }

  private void verifyAddressMappings(Generation current, UpstreamCluster upstream)
      throws Exception {
    boolean sameTarget = current.routing().hasSameTarget(config);
    var eventLoop = proxy.workerGroup().next();
    var problems =
        await(
            () ->
                toStage(
                    AddressMappingTrial.run(current.upstream(), upstream, sameTarget, eventLoop)));
    if (!problems.isEmpty()) {
      throw new InitializationException(
          "address_mapping_failed",
          "Cannot use the changed addressMappings: " + TruncatedListFormat.format(problems) + ".");
    }
  }

  /** Fails if a port that clients know as one broker's would lead to another broker. */
  private void verifyPortsKeepTheirBrokers(SharedConnectionContext context)
      throws InitializationException {
    if (serving.isEmpty()) {
      return;
    }
    var current = serving.get().routing();
    if (current.brokers().isEmpty()) {
      return; // No client has been told a broker's port yet.
    }
    var problem = current.findReassignedPort(List.of(Generation.routing(context)));
    if (problem.isPresent()) {
      var remedy = ". Add IDs at the end of nodeIdRanges, or move to unused ports.";
      throw new InitializationException("port_reassigned", problem.get() + remedy);
    }
  }

  private Set<ListenerKey> bind(Collection<GatewayEndpoint> endpoints) throws Exception {
    try {
      return await(
          () -> {
            ports = toStage(cluster.listeners().acquire(endpoints));
            return ports;
          });
    } catch (PortBindException e) {
      throw e.toInitializationException(
          onControlThread(() -> cluster.listeners().findPortOwners(e.portsInUse())));
    }
  }

  private boolean hasBypass() {
    return config.gateways().stream().anyMatch(GatewayConfig::isBypassed);
  }

  private Duration discoveryTimeout() {
    boolean replacesWorkingConfig = servingRouting.isPresent();
    boolean verifiesTarget = replacesWorkingConfig && servingRouting.get().isTargetChanged(config);
    boolean verifiesCredentials = replacesWorkingConfig && config.discoveryProperties().isPresent();
    if (verifiesTarget || verifiesCredentials || hasBypass()) {
      return LONG_DISCOVERY_TIMEOUT;
    }
    return DISCOVERY_TIMEOUT;
  }

  /**
   * Waits for the earlier virtual clusters whose tenants (topic prefixes) could overlap with this
   * one's, so that the first in the configuration wins. The wait is limited, so that a virtual
   * cluster that hangs does not fail this one.
   */
  private CompletionStage<Boolean> afterEarlierTenants() {
    var initialized = cluster.clusterIds().afterEarlierTenants(identity).toCompletableFuture();
    return initialized
        .thenApply(_ -> true)
        .completeOnTimeout(false, LONG_DISCOVERY_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
  }

  /** Claims the generation's tenant in the target cluster, or returns why it cannot serve there. */
  private Optional<InitializationException> claimTargetOrFindError(
      SharedConnectionContext context) {
    var error = findUpstreamError(context);
    if (error.isPresent()) {
      return error;
    }
    // A dry run must not reserve the topic prefix. DryRun looks for overlapping prefixes itself,
    // because it knows which virtual clusters the reload would remove.
    if (!dryRun && identity.claim() instanceof Admission.Refused(var overlap)) {
      return Optional.of(tenantOverlap(overlap));
    }
    return Optional.empty();
  }

  static InitializationException tenantOverlap(String overlap) {
    return new InitializationException("tenant_overlap", "The " + overlap + ".");
  }

  /** Returns why the result of broker discovery rules out this generation, if it does. */
  private Optional<InitializationException> findUpstreamError(SharedConnectionContext context) {
    var upstream = context.upstream();
    var newTls = newlyLoadedContexts(context.tlsContexts()).upstreamContext();
    if (newTls != null && PeerVerifier.of(newTls).hasRejectedRevokedCertificate()) {
      // Accept the new configuration although it cannot reach this broker. Failing the reload would
      // keep the old configuration, which still trusts the broker's revoked certificate.
      return Optional.empty();
    }
    // Wrong TLS settings or credentials must not replace a configuration that works. If nothing is
    // serving, they are only logged.
    if (servingRouting.isPresent()) {
      var error = findTlsError(upstream).or(() -> findCredentialsError(upstream));
      if (error.isPresent()) {
        return error;
      }
    }
    // A move to a SASL listener is accepted, although the cluster ID cannot be read there yet.
    boolean wasAnonymous = serving.isPresent() && serving.get().upstream().allowsAnonymousClients();
    return upstream.findTargetError(servingRouting, wasAnonymous);
  }

  private Optional<InitializationException> findTlsError(UpstreamCluster upstream) {
    if (serving.isPresent() && serving.get().upstream().hasSameSettings(upstream)) {
      // A failure of settings that are already in use must not block an unrelated change.
      return Optional.empty();
    }
    var cause = upstream.tlsFailure();
    if (cause.isEmpty()) {
      return Optional.empty();
    }
    var message =
        "Cannot connect to the target cluster with TLS: %s. Check targetCluster.tls."
            .formatted(cause.get());
    return Optional.of(new InitializationException("upstream_tls_failed", message));
  }

  /** Returns why new discovery credentials must not replace the ones in use, if they must not. */
  private Optional<InitializationException> findCredentialsError(UpstreamCluster upstream) {
    Optional<FileReference> inUse = Optional.empty();
    if (isServingSameBootstrapServers()) {
      inUse = serving.get().config().discoveryProperties();
    }
    var next = config.discoveryProperties();
    if (inUse.equals(next)) {
      // Credentials that were revoked while in use must not block an unrelated change.
      return Optional.empty();
    }
    // New content of the same file replaces working credentials only after a broker accepts it.
    boolean sameFile = inUse.map(FileReference::path).equals(next.map(FileReference::path));
    boolean unprovenRenewal = sameFile && !upstream.hasDiscovered();
    if (upstream.credentialsRejected() || unprovenRenewal) {
      var cause = upstream.discoveryError().orElse("no broker has responded");
      var message = "Cannot discover the brokers: " + cause + ".";
      return Optional.of(new InitializationException("discovery_rejected", message));
    }
    return Optional.empty();
  }
}
