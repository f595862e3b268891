package dev.sluice.app.proxy;

import dev.sluice.lifecycle.VirtualClusterFailurePolicy;
import dev.sluice.lifecycle.VirtualClusterFailurePolicy.Serve;
import dev.sluice.lifecycle.VirtualClusterState.Failed;
import dev.sluice.proxy.Proxy;
import dev.sluice.proxy.config.ProxyConfig;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The result of starting the virtual clusters of a configuration once, and stopping them again.
 *
 * @param failures one message for each virtual cluster that failed to start
 * @param wouldServe whether a proxy would serve any virtual cluster under its failure policy
 */
public record TrialStart(List<String> failures, boolean wouldServe) {

  private static final Duration POLL_INTERVAL = Duration.ofMillis(50);

  /** Binds the gateways' ports until every virtual cluster serves or has failed. Blocks. */
  public static TrialStart run(ProxyConfig config) throws InterruptedException {
    // Under the configured policy, the first failure could end the trial and hide the others.
    var continueAfterFailure = new VirtualClusterFailurePolicy(Serve.REMAINING, Optional.empty());
    var proxy =
        Proxy.start(
            new ProxyConfig(config.network(), continueAfterFailure, config.virtualClusters()),
            new SimpleMeterRegistry(),
            Clock.systemUTC(),
            (_, _, _) -> {});
    try {
      int total = config.virtualClusters().size();
      while (proxy.lifecycles().stream().filter(it -> it.state().isSettled()).count() < total) {
        Thread.sleep(POLL_INTERVAL);
      }
      var failures = new ArrayList<String>();
      for (var lifecycle : proxy.lifecycles()) {
        if (lifecycle.state() instanceof Failed(var failure, _, _)) {
          failures.add("virtual cluster " + lifecycle.name() + ": " + failure.cause());
        }
      }
      boolean tolerated = config.onFailure().serve() == Serve.REMAINING && failures.size() < total;
      return new TrialStart(List.copyOf(failures), failures.isEmpty() || tolerated);
    } finally {
      proxy.stop("the trial has ended", Duration.ZERO).toCompletableFuture().join();
    }
  }
}
