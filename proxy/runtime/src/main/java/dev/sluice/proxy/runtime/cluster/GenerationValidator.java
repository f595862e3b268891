// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.cluster;

import static dev.sluice.proxy.runtime.net.NettyFutures.toStage;
import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.sluice.proxy.runtime.config.CertificateLending;
import dev.sluice.proxy.runtime.config.GatewayConfig;
import dev.sluice.proxy.runtime.config.InitializationException;
import dev.sluice.proxy.runtime.config.NodeAddressMapping;
import dev.sluice.proxy.runtime.config.RoutingSnapshot;
import dev.sluice.proxy.runtime.config.TruncatedListFormat;
import dev.sluice.proxy.runtime.config.VirtualClusterConfig;
import dev.sluice.proxy.runtime.connection.ClientConnection;
import dev.sluice.proxy.runtime.connection.state.SharedConnectionContext;
import dev.sluice.proxy.runtime.login.BrokerLogin;
import dev.sluice.proxy.runtime.login.LoginRegistry;
import dev.sluice.proxy.runtime.net.ProxyContext;
import dev.sluice.proxy.runtime.net.TlsContexts;
import dev.sluice.proxy.runtime.tls.FileReference;
import dev.sluice.proxy.runtime.tls.PeerVerifier;
import dev.sluice.proxy.runtime.upstream.AddressMappingTrial;
import dev.sluice.proxy.runtime.upstream.Admission;
import dev.sluice.proxy.runtime.upstream.ClusterIdRegistry;
import dev.sluice.proxy.runtime.upstream.ClusterIdentity;
import dev.sluice.proxy.runtime.upstream.LoginTrial;
import dev.sluice.proxy.runtime.upstream.UpstreamCluster;
import java.io.IOException;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a generation that is being prepared may serve. A new setting must be shown to
 * work, but a problem that the previous configuration has too does not block an unrelated change.
 *
 * <p>Call the methods on the virtual thread of the {@link Preparation}.
 */
final class GenerationValidator {

  /** How long to wait for the brokers, if the generation can serve without them. */
  private static final Duration DISCOVERY_TIMEOUT = Duration.ofSeconds(2);

  /** How long to wait for the brokers, if their answer decides whether a change is accepted. */
  private static final Duration LONG_DISCOVERY_TIMEOUT = Duration.ofSeconds(10);

  private final VirtualClusterConfig config;
  private final Optional<Generation> serving;
  private final Optional<RoutingSnapshot> servingRouting;
  private final PreviousConfig previousConfig;
  private final boolean dryRun;
  private final ClusterIdRegistry clusterIds;
  private final ProxyContext proxy;
  private final Preparation preparation;

  /** See the fields of {@link GenerationFactory} for the parameters. */
  GenerationValidator(
      VirtualClusterConfig config,
      ClusterResources cluster,
      Optional<Generation> serving,
      Optional<RoutingSnapshot> servingRouting,
      PreviousConfig previousConfig,
      boolean dryRun,
      Preparation preparation) {
    this.config = config;
    this.serving = serving;
    this.servingRouting = servingRouting;
    this.previousConfig = previousConfig;
    this.dryRun = dryRun;
    this.clusterIds = cluster.clusterIds();
    this.proxy = cluster.proxy();
    this.preparation = preparation;
  }

  /** Fails if broker discovery rules out the generation, and otherwise claims its tenant. */
  void verifyTarget(SharedConnectionContext context) throws Exception {
    verifyNoNewLoop(context.upstream());
    verifyClientsCanPass(context.upstream());
    preparation.await(() -> afterEarlierTenants(context.upstream().identity()));
    var error = preparation.onControlThread(() -> claimTargetOrFindError(context));
    if (error.isPresent()) {
      throw error.get();
    }
  }

  /**
   * Fails a take-over and any edit of the settings, even an unrelated one. A start or a renewed
   * certificate must not fail for one gateway, so there the status names the gateway instead.
   */
  private void verifyClientsCanPass(UpstreamCluster upstream) throws InitializationException {
    var problem = upstream.findImpassableGateway();
    if (problem.isPresent() && hasNewSettings()) {
      throw new InitializationException("clients_unidentified", problem.get());
    }
  }

  private boolean hasNewSettings() {
    return previousConfig.config().filter(config::hasSameSettings).isEmpty();
  }

  /**
   * Looks up the broker addresses to which a gateway with {@code bypass} sends its clients. A
   * failed lookup rejects a new bypass. For an existing bypass it is only logged, so that it cannot
   * block a start or an unrelated change.
   */
  GatewayBypass prepareBypass(NodeAddressMapping gateway, UpstreamCluster upstream)
      throws Exception {
    verifyBypassIsAllowed(gateway);
    var bypass = new GatewayBypass(config.name(), gateway, upstream, proxy);
    boolean alreadyBypassed;
    if (serving.isPresent()) {
      alreadyBypassed = preparation.onControlThread(() -> bypass.inherit(serving.get()));
    } else {
      alreadyBypassed = previousConfig.hasBypass(gateway.config());
    }
    try {
      preparation.await(() -> toStage(bypass.lookUp(openConnections())));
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
  void verifyLogins(SharedConnectionContext context) throws Exception {
    var errors = preparation.await(() -> findLoginErrors(context));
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
  List<String> comparePermissions(SharedConnectionContext context) throws Exception {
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
    return preparation.await(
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
      return preparation.await(
          () -> new PermissionComparison(context.upstream(), previousLogins, context).run());
    }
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

  /** Fails unless each changed mapping leads to its broker. */
  void verifyAddressMappings(Generation current, UpstreamCluster upstream) throws Exception {
    boolean sameTarget = current.routing().hasSameTarget(config);
    var eventLoop = proxy.workerGroup().next();
    var problems =
        preparation.await(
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
  void verifyPortsKeepTheirBrokers(SharedConnectionContext context) throws InitializationException {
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

  /**
   * Waits for the earlier virtual clusters whose tenants (topic prefixes) could overlap with this
   * one's, so that the first in the configuration wins. The wait is limited, so that a virtual
   * cluster that hangs does not fail this one.
   */
  private CompletionStage<Boolean> afterEarlierTenants(ClusterIdentity identity) {
    var initialized = clusterIds.afterEarlierTenants(identity).toCompletableFuture();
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
    if (!dryRun
        && context.upstream().identity().claim() instanceof Admission.Refused(var overlap)) {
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

  Duration discoveryTimeout() {
    boolean replacesWorkingConfig = servingRouting.isPresent();
    boolean verifiesTarget = replacesWorkingConfig && servingRouting.get().isTargetChanged(config);
    boolean verifiesCredentials = replacesWorkingConfig && config.discoveryProperties().isPresent();
    boolean verifiesSasl =
        hasNewSettings() && CertificateLending.findSaslOnlyGateway(config).isPresent();
    if (verifiesTarget || verifiesCredentials || verifiesSasl || hasBypass()) {
      return LONG_DISCOVERY_TIMEOUT;
    }
    return DISCOVERY_TIMEOUT;
  }

  private boolean hasBypass() {
    return config.gateways().stream().anyMatch(GatewayConfig::isBypassed);
  }

  boolean isServingSameBootstrapServers() {
    if (serving.isEmpty()) {
      return false;
    }
    var current = serving.get().config();
    return current.bootstrapServers().equals(config.bootstrapServers())
        && current.bootstrapConnectAddresses().equals(config.bootstrapConnectAddresses());
  }

  /** Returns the TLS contexts that this generation does not share with the serving one. */
  TlsContexts newlyLoadedContexts(TlsContexts tls) {
    return tls.without(serving.map(Generation::tlsContexts).orElse(TlsContexts.PLAINTEXT));
  }
}
