// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.cluster;

import static dev.sluice.proxy.runtime.net.NettyFutures.toStage;
import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.sluice.proxy.lifecycle.DurationFormat;
import dev.sluice.proxy.lifecycle.listener.ListenerKey;
import dev.sluice.proxy.runtime.config.FilterConfig;
import dev.sluice.proxy.runtime.config.InitializationException;
import dev.sluice.proxy.runtime.config.NodeAddressMapping;
import dev.sluice.proxy.runtime.config.RoutingSnapshot;
import dev.sluice.proxy.runtime.config.TruncatedListFormat;
import dev.sluice.proxy.runtime.config.VirtualClusterConfig;
import dev.sluice.proxy.runtime.connection.ConnectionRegistry;
import dev.sluice.proxy.runtime.connection.TrustPolicy;
import dev.sluice.proxy.runtime.connection.state.SharedConnectionContext;
import dev.sluice.proxy.runtime.filterchain.FilterChain;
import dev.sluice.proxy.runtime.listener.GatewayEndpoint;
import dev.sluice.proxy.runtime.listener.GatewayEndpoints;
import dev.sluice.proxy.runtime.listener.PortBindException;
import dev.sluice.proxy.runtime.login.BrokerLogin;
import dev.sluice.proxy.runtime.login.ClientProperties;
import dev.sluice.proxy.runtime.login.LoginRegistry;
import dev.sluice.proxy.runtime.net.NettyFutures;
import dev.sluice.proxy.runtime.net.ProxyContext;
import dev.sluice.proxy.runtime.net.TlsContexts;
import dev.sluice.proxy.runtime.upstream.ClusterIdentity;
import dev.sluice.proxy.runtime.upstream.GatewayAddresses;
import dev.sluice.proxy.runtime.upstream.SharedProbes;
import dev.sluice.proxy.runtime.upstream.UpstreamCluster;
import io.netty.util.concurrent.Future;
import io.netty.util.concurrent.Promise;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Acquires the resources of one generation. {@link #prepare} lists the steps of its {@link
 * Preparation}, which share one deadline, and a {@link GenerationValidator} judges their results.
 *
 * <p>Call the methods on the control thread.
 */
final class GenerationFactory {

  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  /** Why a generation is prepared. */
  enum Purpose {
    /** The generation is going to serve clients. */
    SERVE,
    /** The filters and ports are omitted, so the generation must never serve. */
    DRY_RUN
  }

  private final int number;
  private final VirtualClusterConfig config;
  private final List<NodeAddressMapping> gateways;
  private final ClusterResources cluster;

  /** The generation that serves clients during this preparation, if any. */
  private final Optional<Generation> serving;

  /** The routing of the serving generation or, in a take-over, of the previous process. */
  private final Optional<RoutingSnapshot> servingRouting;

  /** Whether the generation will get the addresses of brokers that were known before a stop. */
  private final boolean knowsBrokers;

  private final boolean dryRun;
  private final ProxyContext proxy;
  private final ClusterIdentity identity;
  private final long createdNanos = System.nanoTime();
  private final Promise<Generation> result;

  private final Preparation preparation;
  private final GenerationValidator validator;

  /** The ports that are held or being bound. Used only on the control thread. */
  private CompletableFuture<Set<ListenerKey>> ports = completedFuture(Set.of());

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
    this.preparation = new Preparation(proxy, "resolving the bootstrap servers");
    this.validator =
        new GenerationValidator(
            config, cluster, serving, servingRouting, previousConfig, dryRun, preparation);
    preparation.onFailure(identity::close);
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
    if (!validator.isServingSameBootstrapServers() && !knowsBrokers) {
      preparation.await(() -> toStage(UpstreamCluster.resolveBootstrapServers(config, proxy)));
    }

    preparation.begin("loading the TLS files");
    var servingUpstream = serving.map(Generation::upstream);
    var probes = cluster.registries().probes().subscribe(config, createdNanos, servingUpstream);
    var tls = TlsContextsFactory.load(config, serving, cluster.registries().crls());

    preparation.begin("loading the discovery credentials");
    var credentials = loadDiscoveryCredentials();
    preparation.begin("loading the logins");
    var logins = new LoginRegistry(config, serving.map(Generation::logins), proxy.clock());
    preparation.onFailure(logins::close);
    preparation.begin("resolving the bind addresses");
    var endpoints =
        preparation.await(
            () -> toStage(GatewayEndpoints.resolve(gateways, proxy.controlExecutor())));
    var ownGateways = GatewayAddresses.of(endpoints.hostsBySocket());
    var upstream =
        preparation.onControlThread(() -> createUpstream(ownGateways, tls, credentials, probes));

    var filterNames = config.filters().stream().map(FilterConfig::name).toList();
    preparation.begin("initializing the filters " + TruncatedListFormat.format(filterNames));
    // Creating a filter may have side effects, such as opening a file.
    var filters =
        dryRun ? FilterChain.empty() : FilterChainFactory.create(number, config, upstream, proxy);
    preparation.onFailure(filters::close);
    var context = createContext(tls, filters, upstream, logins);

    validator.verifyPortsKeepTheirBrokers(context);

    preparation.begin("checking the certificates of open connections");
    if (serving.isPresent() && !tls.equals(TlsContexts.PLAINTEXT)) {
      // Validating thousands of certificate chains would otherwise stall the event loops.
      serving.get().connections().prevalidate(new TrustPolicy(context, endpoints));
    }

    preparation.begin("binding the ports");
    var listenerKeys = bind(dryRun ? List.of() : endpoints.all());

    preparation.begin("discovering the brokers");
    preparation.await(
        () -> toStage(upstream.discover(validator.discoveryTimeout(), servingRouting)));
    validator.verifyTarget(context);

    if (serving.isPresent()) {
      preparation.begin("trying the changed address mappings");
      validator.verifyAddressMappings(serving.get(), upstream);
    }

    var warnings = List.<String>of();
    if (!config.logins().isEmpty()) {
      preparation.begin("trying the logins, which needs every broker and the identity provider");
      validator.verifyLogins(context);
      preparation.begin("comparing the permissions of the previous and the new logins");
      warnings = validator.comparePermissions(context);
    }
    var bypasses = new ArrayList<GatewayBypass>();
    for (var gateway : gateways) {
      if (gateway.config().isBypassed()) {
        preparation.begin("checking the brokers' client addresses");
        bypasses.add(validator.prepareBypass(gateway, upstream));
      }
    }
    // Read the CRLs and the users file again. If they were edited during this preparation, the edit
    // was applied only to the generations that already existed.
    var _ = validator.newlyLoadedContexts(tls).reloadCrls();
    var _ = logins.reloadUsers();
    var connections = new ConnectionRegistry(context, cluster.connectionLimiter());
    return new Generation(connections, endpoints, listenerKeys, bypasses, warnings);
  }

  /** Publishes the result of {@link #prepare}, unless a timeout or a cancellation came first. */
  private void finish(Future<? super Generation> prepared) {
    if (!prepared.isSuccess()) {
      fail(prepared.cause());
    } else if (!preparation.hasFailed()) {
      identity.onInitialized();
      result.setSuccess((Generation) prepared.getNow());
    }
  }

  private void onTimeout() {
    fail(
        new InitializationException(
            "timed_out",
            "Initialization timed out after %s while %s."
                .formatted(DurationFormat.format(TIMEOUT), preparation.step())));
  }

  /** Releases all resources, and then fails the result. Only the first failure counts. */
  private void fail(Throwable cause) {
    if (result.isDone()) {
      return;
    }
    boolean firstFailure = preparation.fail(cause);
    if (!firstFailure) {
      return;
    }
    // A bind in progress ends quickly, and only its result says which ports to release.
    var portsClosed = ports.thenCompose(keys -> toStage(cluster.listeners().release(keys)));
    var _ = portsClosed.whenComplete((_, _) -> result.setFailure(cause));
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
    preparation.onFailure(upstream::close);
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

  private Set<ListenerKey> bind(Collection<GatewayEndpoint> endpoints) throws Exception {
    try {
      return preparation.await(
          () -> {
            ports = toStage(cluster.listeners().acquire(endpoints));
            return ports;
          });
    } catch (PortBindException e) {
      throw e.toInitializationException(
          preparation.onControlThread(() -> cluster.listeners().findPortOwners(e.portsInUse())));
    }
  }
}
