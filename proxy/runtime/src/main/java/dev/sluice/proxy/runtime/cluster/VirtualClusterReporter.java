// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.cluster;

import dev.sluice.proxy.lifecycle.VirtualClusterLifecycle;
import dev.sluice.proxy.protocol.Endpoint;
import dev.sluice.proxy.runtime.config.LimitType;
import dev.sluice.proxy.runtime.config.VirtualClusterConfig;
import dev.sluice.proxy.runtime.drain.DrainManager;
import dev.sluice.proxy.runtime.login.BrokerLogin;
import dev.sluice.proxy.runtime.login.LoginProblem;
import dev.sluice.proxy.runtime.login.LoginStatus;
import dev.sluice.proxy.runtime.metrics.BrokerPortMetrics;
import dev.sluice.proxy.runtime.metrics.CertificateMetrics;
import dev.sluice.proxy.runtime.metrics.DisconnectCause;
import dev.sluice.proxy.runtime.metrics.LogRateLimiter;
import dev.sluice.proxy.runtime.tls.ServerTlsContext;
import dev.sluice.proxy.runtime.upstream.UpstreamHealthMonitor;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports on one virtual cluster: its status, the gauges that follow its generations, and the
 * warnings that summarize many events.
 *
 * <p>{@link #status} is thread-safe. All other methods must be called on the control thread.
 */
final class VirtualClusterReporter {

  private static final Logger LOG = LoggerFactory.getLogger(VirtualClusterReporter.class);

  private static final Duration MEMORY_WARNING_INTERVAL = Duration.ofMinutes(1);

  private final String name;
  private final ClusterResources resources;
  private final GenerationManager generations;
  private final DrainManager drainManager;
  private final UpstreamHealthMonitor healthMonitor;
  private final CertificateMetrics certificateMetrics;
  private final BrokerPortMetrics portMetrics;
  private final LogRateLimiter<LimitType> limitWarnings =
      new LogRateLimiter<>(MEMORY_WARNING_INTERVAL, System::nanoTime);

  private Map<Integer, Endpoint> brokersInMetrics = Map.of();
  private long loggedMemoryWaits;

  VirtualClusterReporter(
      String name,
      GenerationManager generations,
      DrainManager drainManager,
      UpstreamHealthMonitor healthMonitor) {
    this.name = name;
    this.resources = generations.resources();
    this.generations = generations;
    this.drainManager = drainManager;
    this.healthMonitor = healthMonitor;
    this.certificateMetrics = new CertificateMetrics(resources.proxy().meterRegistry(), name);
    this.portMetrics = new BrokerPortMetrics(resources.proxy().meterRegistry(), name);
  }

  /** See {@link VirtualClusterStatus} for the parameters. */
  VirtualClusterStatus status(
      VirtualClusterLifecycle lifecycle,
      VirtualClusterConfig config,
      long configHash,
      boolean startedLater) {
    int number = lifecycle.generation();
    var generation = generations.find(number);
    var unmappedNodeIds = new TreeSet<Integer>();
    var gatewayTls = new TreeMap<String, ServerTlsContext>();
    List<LoginStatus> logins = List.of();
    List<LoginProblem> loginProblems = List.of();
    var runningHash = OptionalLong.empty();
    if (generation.isPresent()) {
      var running = generation.get();
      unmappedNodeIds.addAll(running.upstream().unmappedNodeIds());
      gatewayTls.putAll(running.tlsContexts().gatewayContexts());
      logins = running.logins().all().stream().map(BrokerLogin::status).toList();
      loginProblems = running.logins().problems();
      runningHash = OptionalLong.of(configHash);
    }
    var metrics = resources.metrics();
    var now = resources.proxy().clock().instant();
    return new VirtualClusterStatus(
        lifecycle,
        config,
        generations.connectionCount(),
        metrics.inFlight(),
        metrics.removedApiRequestCount(),
        resources.connectionLimiter().findReachedLimits(config.limits()),
        metrics.recentDisconnects().summarize(now),
        metrics.findLastingError(),
        metrics.findStalledWrite(now),
        generation.flatMap(running -> running.upstream().findImpassableGateway()),
        drainManager.progress(),
        drainManager.lastReport(),
        generations.advertisedBrokers(number),
        unmappedNodeIds,
        gatewayTls,
        resources.listeners().retiredPorts(),
        healthMonitor.health(),
        generations.discoveryStatus(number),
        logins,
        loginProblems,
        startedLater,
        runningHash);
  }

  /** Call about once per second, with the generation of the current state if it is prepared. */
  void poll(Optional<Generation> current) {
    updatePortMetrics(current);
    resources.metrics().advanceRecentErrors(resources.proxy().clock().instant());
    maybeLogBackpressure();
    resources.logLimiter().flushSuppressed(this::logSuppressedDisconnects);
  }

  void onAdmitted(Generation generation) {
    certificateMetrics.update(generation.tlsContexts().certificateExpiries());
  }

  void onReleased() {
    certificateMetrics.update(Map.of());
  }

  /** Removes all of the virtual cluster's meters. */
  void onRemoved() {
    resources.metrics().remove();
    portMetrics.update(Map.of());
    certificateMetrics.update(Map.of());
  }

  /** Publishes the port of each broker, for the gateways that assign ports automatically. */
  @SuppressWarnings("ReferenceEquality") // The map is replaced when it changes, which is rare.
  private void updatePortMetrics(Optional<Generation> current) {
    Map<Integer, Endpoint> brokers =
        current.isPresent() ? current.get().upstream().brokers().addresses() : Map.of();
    if (brokers == brokersInMetrics) {
      return;
    }
    brokersInMetrics = brokers;
    var advertised = new HashMap<String, SortedMap<Integer, Endpoint>>();
    if (current.isPresent()) {
      advertised.putAll(current.get().upstream().brokers().advertisedAddresses());
      for (var gateway : current.get().config().gateways()) {
        if (!gateway.hasAutomaticPorts()) {
          advertised.remove(gateway.name());
        }
      }
    }
    portMetrics.update(advertised);
  }

  private void logSuppressedDisconnects(DisconnectCause cause, long count) {
    LOG.atWarn()
        .addKeyValue("virtualCluster", name)
        .addKeyValue("cause", cause.label())
        .addKeyValue("suppressed", count)
        .log("Closed additional connections that were not logged individually");
  }

  private void maybeLogBackpressure() {
    long count = resources.metrics().limitReachedCount(LimitType.MAX_MEMORY);
    if (count > loggedMemoryWaits && limitWarnings.tryAcquire(LimitType.MAX_MEMORY).isPresent()) {
      LOG.atWarn()
          .addKeyValue("virtualCluster", name)
          .addKeyValue("delaysSinceLastWarning", count - loggedMemoryWaits)
          .log(
              "Slowing down clients to stay within the memory budget of {} MiB. Look for clients that have stopped reading or send large requests, or raise limits.maxMemory.",
              resources.memory().limit() >> 20);
      loggedMemoryWaits = count;
    }
  }
}
