// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.proxy;

import dev.sluice.app.console.Signals;
import dev.sluice.app.http.TokenFile;
import dev.sluice.app.logging.StandardStreams;
import dev.sluice.app.proxy.api.FailureWebhook;
import dev.sluice.app.proxy.api.LifecycleStateMetrics;
import dev.sluice.app.proxy.api.ManagementConnector;
import dev.sluice.app.proxy.api.ManagementServer;
import dev.sluice.app.proxy.api.ManagementTlsException;
import dev.sluice.app.proxy.config.ProxyServerConfig;
import dev.sluice.app.proxy.reload.ConfigReloader;
import dev.sluice.app.proxy.reload.ConfigWatcher;
import dev.sluice.app.proxy.reload.ReloadMetrics;
import dev.sluice.app.proxy.reload.ReloadableConfigFile;
import dev.sluice.proxy.runtime.Proxy;
import dev.sluice.proxy.runtime.cluster.LifecycleListener;
import dev.sluice.proxy.runtime.cluster.ShutdownResult;
import dev.sluice.proxy.runtime.config.TruncatedListFormat;
import dev.sluice.proxy.runtime.metrics.MetricDefinition;
import dev.sluice.proxy.runtime.metrics.MetricDefinition.Label;
import dev.sluice.proxy.runtime.net.UnexpectedErrors;
import dev.sluice.proxy.takeover.TakeOverClient;
import dev.sluice.proxy.takeover.TakeOverException;
import dev.sluice.proxy.takeover.TakeOverServer;
import io.micrometer.core.instrument.binder.jvm.JvmGcMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmInfoMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmMemoryMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmThreadMetrics;
import io.micrometer.core.instrument.binder.system.ProcessorMetrics;
import io.micrometer.core.instrument.binder.system.UptimeMetrics;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs a proxy together with its management API, metrics, file watchers and failure webhook. */
public final class ProxyServer implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(ProxyServer.class);

  /** Time added to the shutdown timeout for closing event loops and sockets. */
  private static final Duration SHUTDOWN_MARGIN = Duration.ofSeconds(10);

  private static final MetricDefinition BUILD_INFO =
      MetricDefinition.gauge(
          "sluice.build.info",
          "Build information. The value is always 1.",
          "Find out which version each instance runs.",
          Label.dynamic("version", "The Sluice version"));

  private static final MetricDefinition CERTIFICATE_EXPIRATION =
      MetricDefinition.gauge(
              "sluice.management.certificate.expiration.timestamp",
              "Expiration time of the management API's certificate, in seconds since the Unix epoch. Present only with TLS.",
              "Renew the certificate in time. `SluiceManagementCertificateExpiring` fires a week before it expires.")
          .withUnit("seconds");

  private static final MetricDefinition AUDIT_LOG_WAIT =
      MetricDefinition.gauge(
              "sluice.audit.log.wait",
              "How long the audit record that is being written has waited for standard error or standard output.",
              "Detect a stalled log collector, for which audited requests wait. `SluiceAuditLogStalled` fires after ten seconds.")
          .withUnit("seconds");

  private final ProxyServerConfig config;
  private final Proxy proxy;
  private final PrometheusMeterRegistry registry;
  private final ManagementServer management;
  private final JvmGcMetrics gcMetrics;
  private final Optional<FailureWebhook> webhook;
  private final ConfigReloader reloader;
  private final ConfigWatcher watcher;
  private final TakeOverServer takeOverServer;
  private final Optional<TakeOverClient> takeOverClient;

  /** Completes when this process owns its ports, which reloads must wait for. */
  private final CompletableFuture<Boolean> started = new CompletableFuture<>();

  private ProxyServer(
      ProxyServerConfig config,
      ReloadableConfigFile configFile,
      ManagementConnector connector,
      Optional<TakeOverClient> takeOverClient) {
    this.takeOverClient = takeOverClient;
    this.config = config;
    this.registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
    this.gcMetrics = new JvmGcMetrics();
    registerJvmMetrics();
    var clock = Clock.systemUTC();
    var retriesEnabled = config.proxy().onFailure().retry().isPresent();
    this.webhook =
        config
            .escalation()
            .map(webhookConfig -> new FailureWebhook(webhookConfig, retriesEnabled, registry));
    var metrics = new LifecycleStateMetrics(registry);
    var listeners = new ArrayList<LifecycleListener>(List.of(metrics));
    webhook.ifPresent(listeners::add);
    this.proxy =
        Proxy.start(
            config.proxy(), registry, clock, listeners, takeOverClient.map(TakeOverClient::state));
    metrics.bindTo(proxy, clock);
    this.reloader = new ConfigReloader(proxy, configFile, config, clock, connector);
    reloader.addListener(new ReloadMetrics(registry, reloader)::onReloadCompleted);
    if (connector.notAfter().isPresent()) {
      CERTIFICATE_EXPIRATION.registerGauge(
          registry, () -> connector.notAfter().map(Instant::getEpochSecond).orElse(0L));
    }
    this.management =
        ManagementServer.start(
            connector, config.proxy().maxShutdownDuration(), proxy, reloader, registry::scrape);
    this.watcher = new ConfigWatcher(reloader, configFile);
    // A generated token is not needed, because only its user can take over.
    var tokenFile = config.management().tokenFile();
    this.takeOverServer =
        new TakeOverServer(
            proxy,
            management,
            config.management().bindAddress(),
            token -> tokenFile.isEmpty() || new TokenFile(tokenFile.get()).matches(token));
  }

  private void onStarted() {
    management.publishToken();
    takeOverServer.start();
    watcher.start();
    started.complete(true);
  }

  /**
   * Starts the server without waiting for its virtual clusters to initialize. Nothing is started if
   * one of the exceptions below is thrown.
   *
   * @param configFile the source for reloads
   * @throws PortInUseException if the management port is unavailable
   * @throws dev.sluice.app.proxy.api.ManagementTlsException if the management TLS keys are unusable
   */
  public static ProxyServer start(ProxyServerConfig config, ReloadableConfigFile configFile) {
    var management = config.management();
    PortInUseException.checkAvailable(
        List.of(
            new PortInUseException.RequiredPort(
                management.bindAddress(), management.port(), "the management API")));
    var server =
        new ProxyServer(
            config, configFile, ManagementConnector.create(management), Optional.empty());
    server.onStarted();
    return server;
  }

  /**
   * Starts the server with the sockets of the running proxy that has the same management address.
   * It accepts no connections before {@link #completeTakeOver}. Nothing is started if one of the
   * exceptions below is thrown.
   *
   * @throws TakeOverException if the sockets cannot be obtained, or the configuration differs from
   *     what that proxy runs
   * @throws dev.sluice.app.proxy.api.ManagementTlsException if the management TLS keys are unusable
   */
  public static ProxyServer beginTakeOver(ProxyServerConfig config, ReloadableConfigFile configFile)
      throws InterruptedException {
    var management = config.management();
    var connector = ManagementConnector.create(management);
    var token = management.tokenFile().map(TokenFile::new).flatMap(TokenFile::read);
    var client = TakeOverClient.request(management.bindAddress(), management.port(), token);
    try {
      if (configFile.path().isPresent()) { // Options on the command line cannot be cut off.
        requireSameConfiguration(config, client.runningDigests());
      }
      connector.inherit(client.managementSocket(), client.managementCrls());
    } catch (TakeOverException | ManagementTlsException e) {
      client.abandon();
      throw new TakeOverException(String.valueOf(e.getMessage()));
    }
    return new ProxyServer(config, configFile, connector, Optional.of(client));
  }

  /** A take-over is no reload, so that a file which has lost its end cannot expose a tenant. */
  private static void requireSameConfiguration(
      ProxyServerConfig config, Map<String, String> running) {
    var changes = config.digests().findChanges(config.proxy().virtualClusters(), running);
    if (!changes.isEmpty()) {
      throw new TakeOverException(
          "This process would change the configuration of: %s. Undo the edit, or apply it with 'sluice reload' first. If an environment variable differs, restore it, or write its new value into the configuration file and reload.%s"
              .formatted(
                  TruncatedListFormat.format(changes),
                  config.digests().hasChecksum()
                      ? ""
                      : " To take over with an edit of the configuration file that cannot be reloaded, confirm that the file is complete: start it with the line '# sha256: DIGEST', where DIGEST is what sha256sum prints for the rest."));
    }
  }

  /**
   * Blocks until this server serves and the previous process has stopped accepting. Call once,
   * after {@link #beginTakeOver}.
   *
   * @throws TakeOverException if the previous process keeps its ports; this proxy has then stopped
   */
  public void completeTakeOver() throws InterruptedException {
    var client = takeOverClient.orElseThrow();
    try (client) {
      client.complete(proxy, management);
    } catch (TakeOverException e) {
      management.stopAccepting();
      UnexpectedErrors.watch(
          proxy
              .takeOver()
              .closeListeners()
              .whenComplete((_, _) -> proxy.stop("the take-over failed", Duration.ZERO)));
      awaitShutdown();
      throw e;
    }
    onStarted();
    LOG.atInfo()
        .addKeyValue("pid", ProcessHandle.current().pid())
        .log("Took over from process {}", client.previousPid());
  }

  private void registerJvmMetrics() {
    var version = ProxyServer.class.getPackage().getImplementationVersion();
    BUILD_INFO.registerGauge(registry, () -> 1, Objects.requireNonNullElse(version, "unknown"));
    new JvmInfoMetrics().bindTo(registry);
    new JvmMemoryMetrics().bindTo(registry);
    new JvmThreadMetrics().bindTo(registry);
    new ProcessorMetrics().bindTo(registry);
    new UptimeMetrics().bindTo(registry);
    gcMetrics.bindTo(registry);
    StandardStreams.Metrics.register(registry);
    AUDIT_LOG_WAIT.registerGauge(registry, () -> StandardStreams.losslessWait().toSeconds());
  }

  public Proxy proxy() {
    return proxy;
  }

  /** Returns the bound port of the management API. */
  public int managementPort() {
    return management.port();
  }

  /**
   * Makes the first signal shut down gracefully and the second exit immediately. SIGHUP reloads the
   * configuration.
   */
  public void installSignalHandlers() {
    installSignalHandlers(CompletableFuture.completedFuture(this));
  }

  /** Installs the handlers before a server starts. They act as soon as it exists. */
  public static void installSignalHandlers(CompletionStage<ProxyServer> server) {
    Signals.onTermination(
        name -> server.thenAccept(it -> it.proxy.stop("the process received " + name)));
    boolean installed = Signals.onHangUp(() -> server.thenAccept(ProxyServer::reloadOnHangUp));
    if (!installed) {
      LOG.atWarn()
          .log(
              "SIGHUP is ignored in this process (for example, under nohup) and cannot reload"
                  + " the configuration. Use 'sluice reload' instead.");
    }
  }

  private void reloadOnHangUp() {
    UnexpectedErrors.watch(started.thenRun(() -> reloader.reloadFile("SIGHUP")));
  }

  /**
   * Waits for the proxy to shut down, whether on request or because of its failure policy.
   *
   * @return the result, or empty if the shutdown timed out
   */
  public Optional<ShutdownResult> awaitShutdown() throws InterruptedException {
    var shutdownFuture = proxy.terminationFuture().toCompletableFuture();
    var timeout = config.proxy().maxShutdownDuration().plus(SHUTDOWN_MARGIN);
    while (true) {
      var stopping = proxy.isStopping();
      try {
        return Optional.of(shutdownFuture.get(timeout.toMillis(), TimeUnit.MILLISECONDS));
      } catch (TimeoutException _) {
        if (stopping) {
          return Optional.empty();
        }
      } catch (ExecutionException e) {
        throw new IllegalStateException(e.getCause());
      }
    }
  }

  /** Stops the management API and the other services. Call after the proxy has shut down. */
  @Override
  public void close() {
    takeOverServer.close();
    takeOverClient.ifPresent(TakeOverClient::close);
    watcher.close();
    webhook.ifPresent(FailureWebhook::close);
    management.close();
    gcMetrics.close();
    registry.close();
  }
}
