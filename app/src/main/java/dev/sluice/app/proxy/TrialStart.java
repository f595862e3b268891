package dev.sluice.app.proxy;

import dev.sluice.proxy.Proxy;
import dev.sluice.proxy.config.ProxyConfig;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Clock;
import java.util.List;

/** Starts the virtual clusters of a configuration once, and stops them again. */
public final class TrialStart {

  private TrialStart() {}

  /**
   * Returns one message for each virtual cluster that cannot serve all its clients. Blocks, and
   * binds the gateways' ports meanwhile.
   */
  public static List<String> findFailures(ProxyConfig config) {
    var proxy =
        Proxy.start(
            new ProxyConfig(config.network(), config.onFailure(), List.of()),
            new SimpleMeterRegistry(),
            Clock.systemUTC(),
            (_, _, _) -> {});
    try {
      // A reload fails for a login that the brokers reject, whereas a new process only warns.
      return proxy.reload(config.virtualClusters()).toCompletableFuture().join().clusters().stream()
          .filter(cluster -> !cluster.outcome().succeeded())
          .map(cluster -> "virtual cluster " + cluster.change().name() + ": " + cluster.message())
          .toList();
    } finally {
      proxy.stop("the trial has ended").toCompletableFuture().join();
    }
  }
}
