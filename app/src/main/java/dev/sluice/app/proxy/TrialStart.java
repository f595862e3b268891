// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.proxy;

import dev.sluice.proxy.runtime.Proxy;
import dev.sluice.proxy.runtime.config.ProxyConfig;
import dev.sluice.proxy.runtime.config.TruncatedListFormat;
import dev.sluice.proxy.runtime.upstream.BrokerHealth;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Starts the virtual clusters of a configuration once, and stops them again. */
public final class TrialStart {

  private static final Duration POLL_INTERVAL = Duration.ofMillis(50);

  private TrialStart() {}

  /**
   * Returns one message for each virtual cluster that cannot serve all its clients. Blocks, and
   * binds the gateways' ports meanwhile.
   */
  public static List<String> findFailures(ProxyConfig config) throws InterruptedException {
    var proxy =
        Proxy.start(
            new ProxyConfig(config.network(), config.onFailure(), List.of()),
            new SimpleMeterRegistry(),
            Clock.systemUTC(),
            List.of(),
            Optional.empty());
    try {
      // A reload fails for a login that the brokers reject, whereas a new process only warns.
      var report = proxy.reload(config.virtualClusters()).toCompletableFuture().join();
      var failures = new ArrayList<String>();
      for (var cluster : report.clusters()) {
        String name = cluster.change().name();
        var failure =
            cluster.outcome().succeeded()
                ? findBrokerProblem(proxy, name)
                : Optional.of(cluster.message());
        failure.ifPresent(message -> failures.add("virtual cluster " + name + ": " + message));
      }
      return failures;
    } finally {
      proxy.stop("the trial has ended").toCompletableFuture().join();
    }
  }

  /** Waits for the first health probes, which have a timeout. */
  private static Optional<String> findBrokerProblem(Proxy proxy, String name)
      throws InterruptedException {
    var status = proxy.virtualCluster(name).orElseThrow();
    while (!status.upstream().isAnyReachable()) {
      var brokers = status.upstream().brokers();
      if (brokers.stream().allMatch(BrokerHealth::isUnreachable)) {
        var errors =
            brokers.stream()
                .map(
                    broker ->
                        broker.address()
                            + ": "
                            + broker
                                .lastError()
                                .map(BrokerHealth.ProbeError::message)
                                .orElse("no response"))
                .toList();
        return Optional.of(
            "Cannot reach any broker (%s). Check targetCluster."
                .formatted(TruncatedListFormat.format(errors)));
      }
      Thread.sleep(POLL_INTERVAL);
      status = proxy.virtualCluster(name).orElseThrow();
    }
    if (!status.unmappedNodeIds().isEmpty()) {
      return Optional.of(
          "A gateway has no port for brokers %s. Add them to nodeIdRanges."
              .formatted(status.unmappedNodeIds()));
    }
    return Optional.empty();
  }
}
