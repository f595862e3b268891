package dev.sluice.app.run;

import dev.sluice.app.configuration.ProxyServerConfig;
import dev.sluice.app.management.FailureWebhook;
import dev.sluice.app.management.LifecycleMetrics;
import dev.sluice.app.management.ManagementConnector;
import dev.sluice.app.management.ManagementServer;
import dev.sluice.app.reload.FileWatch;
import dev.sluice.app.reload.ReloadFiles;
import dev.sluice.app.reload.ReloadMetrics;
import dev.sluice.app.reload.Reloader;
import dev.sluice.proxy.LifecycleListener;
import dev.sluice.proxy.MetricDefinition;
import dev.sluice.proxy.MetricDefinition.Label;
import dev.sluice.proxy.Proxy;
import dev.sluice.proxy.ShutdownResult;
import io.micrometer.core.instrument.binder.jvm.JvmGcMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmInfoMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmMemoryMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmThreadMetrics;
import io.micrometer.core.instrument.binder.system.ProcessorMetrics;
import io.micrometer.core.instrument.binder.system.UptimeMetrics;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Runs a proxy together with its management API, metrics, file watchers and failure webhook. */
public final class ProxyServer implements AutoCloseable {

  /** Time added to the shutdown timeout for closing event loops and sockets. */
  private static final Duration SHUTDOWN_MARGIN = Duration.ofSeconds(10);

  private static final MetricDefinition BUILD =
      MetricDefinition.gauge(
          "sluice.build.info",
          "1.",
          "Which version runs where.",
          Label.open("version", "of Sluice"));

  private static final MetricDefinition CERTIFICATE_END =
      MetricDefinition.gauge(
              "sluice.management.certificate.expiration.timestamp",
              "Until when the certificate is good that callers of the management API are shown, in"
                  + " seconds since 1970; only where it speaks TLS.",
              "Before it passes: `SluiceManagementCertificateExpires` fires a week earlier.")
          .in("seconds");

  /** The metrics that this class registers. */
  public static final List<MetricDefinition> METRICS = List.of(BUILD, CERTIFICATE_END);

  private final ProxyServerConfig configuration;
  private final Proxy proxy;
  private final PrometheusMeterRegistry registry;
  private final ManagementServer management;
  private final JvmGcMetrics garbage;
  private final Optional<FailureWebhook> escalation;
  private final Reloader reloader;
  private final List<FileWatch> watches = new ArrayList<>();

  private ProxyServer(
      ProxyServerConfig configuration, ReloadFiles files, ManagementConnector door) {
    this.configuration = configuration;
    this.registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
    this.garbage = new JvmGcMetrics();
    bindJvm();
    var clock = Clock.systemUTC();
    var retries = configuration.proxy().onFailure().retry().isPresent();
    this.escalation =
        configuration.escalation().map(spec -> new FailureWebhook(spec, retries, registry));
    escalation.ifPresent(FailureWebhook::start);
    var meters = new LifecycleMetrics(registry);
    var listeners = new ArrayList<LifecycleListener>(List.of(meters));
    escalation.ifPresent(listeners::add);
    this.proxy = Proxy.start(configuration.proxy(), registry, clock, new ProxyListeners(listeners));
    meters.show(proxy, clock);
    this.reloader = new Reloader(proxy, files, configuration, clock, door);
    reloader.listen(new ReloadMetrics(registry));
    if (door.notAfter().isPresent()) {
      CERTIFICATE_END
          .newGauge(door, now -> now.notAfter().map(Instant::getEpochSecond).orElse(0L))
          .strongReference(true)
          .register(registry);
    }
    this.management =
        ManagementServer.start(
            door,
            configuration.proxy().network().shutdownTimeout(),
            proxy,
            reloader,
            registry::scrape);
    files.path().ifPresent(file -> watches.add(watch(file, files, reloader)));
    watches.add(watchNamed(reloader));
    watches.forEach(FileWatch::start);
  }

  /**
   * Reloads only if content changed, because the watcher also fires when a reload changes the set
   * of files.
   */
  private static FileWatch watchNamed(Reloader reloader) {
    return new FileWatch(
        reloader::namedFiles,
        Collections.emptySortedMap(),
        () -> {
          if (reloader.watches() && reloader.isOutdated()) {
            reloader.reloadAgain("a change of a file that the configuration names");
          }
        });
  }

  private static FileWatch watch(Path file, ReloadFiles files, Reloader reloader) {
    return new FileWatch(
        () -> List.of(file),
        files.seen(),
        () -> {
          if (reloader.watches()) {
            reloader.reloadFile("a change of the file");
          }
        });
  }

  /**
   * Starts the server without waiting for its virtual clusters to initialize. Nothing is started if
   * one of the exceptions below is thrown.
   *
   * @param files the source for reloads
   * @throws PortInUseException if the management port is unavailable
   * @throws dev.sluice.app.management.ManagementTlsException if the management TLS keys are
   *     unusable
   */
  public static ProxyServer start(ProxyServerConfig configuration, ReloadFiles files) {
    var management = configuration.management();
    PortInUseException.check(
        List.of(
            new PortInUseException.Wanted(
                management.bindAddress(), management.port(), "the management API")));
    return new ProxyServer(configuration, files, ManagementConnector.of(management));
  }

  private void bindJvm() {
    var version = ProxyServer.class.getPackage().getImplementationVersion();
    BUILD.newGauge(this, _ -> 1, Objects.requireNonNullElse(version, "unknown")).register(registry);
    new JvmInfoMetrics().bindTo(registry);
    new JvmMemoryMetrics().bindTo(registry);
    new JvmThreadMetrics().bindTo(registry);
    new ProcessorMetrics().bindTo(registry);
    new UptimeMetrics().bindTo(registry);
    garbage.bindTo(registry);
  }

  public Proxy proxy() {
    return proxy;
  }

  /** Returns the bound port of the management API. */
  public int managementPort() {
    return management.port();
  }

  /**
   * Makes the first signal shut down gracefully and the second exit immediately. SIGHUP reloads
   * instead if there is a configuration file.
   */
  public void obeySignals() {
    Signals.onFirst(name -> proxy.stop("the process received " + name));
    if (reloader.path().isPresent()) {
      Signals.onHangUp(() -> reloader.reloadFile("SIGHUP"));
    }
  }

  /**
   * Waits for the proxy to shut down, whether on request or because of its failure policy.
   *
   * @return the result, or empty if the shutdown timed out
   */
  public Optional<ShutdownResult> awaitEnd() throws InterruptedException {
    var ended = proxy.ended().toCompletableFuture();
    var limit = configuration.proxy().network().shutdownTimeout().plus(SHUTDOWN_MARGIN);
    while (true) {
      var stopping = proxy.isStopping();
      try {
        return Optional.of(ended.get(limit.toMillis(), TimeUnit.MILLISECONDS));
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
    watches.forEach(FileWatch::close);
    escalation.ifPresent(FailureWebhook::close);
    management.close();
    garbage.close();
    registry.close();
  }
}
