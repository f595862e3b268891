package dev.sluice.proxy.cluster;

import dev.sluice.proxy.config.InitializationException;
import dev.sluice.proxy.config.VirtualClusterConfig;
import dev.sluice.proxy.upstream.UpstreamCluster;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * What an {@code UpstreamSelector} has chosen for one generation. The runtime calls the methods on
 * the control thread; {@link #config} and {@link #pause} must also be thread-safe.
 */
public interface Selection {

  /**
   * A drain after which new connections wait until the selector either installs the next generation
   * or cancels the switch.
   *
   * @param drainTimeout how long to wait for the requests in flight
   * @param description why clients are paused, for the operator
   */
  record Pause(Duration drainTimeout, String description) {}

  /** Returns the upstream cluster, the filters and all other settings of the generation. */
  VirtualClusterConfig config();

  /**
   * Returns the pause with which the generation replaces the serving generation, if it needs one. A
   * pause has no time to try the logins, so the selector must have done that.
   */
  default Optional<Pause> pause() {
    return Optional.empty();
  }

  /** Returns whether brokers keep the ports that earlier generations have assigned to them. */
  default boolean keepsPorts() {
    return true;
  }

  /**
   * Runs while the generation is prepared, after the discovery of its brokers.
   *
   * @param serving the upstream cluster of the generation that is serving meanwhile, if any
   * @return why clients must not be served, if they must not. That fails a change. After a start,
   *     the generation refuses its clients until {@code VirtualCluster.refuseClients} ends that.
   */
  default CompletionStage<Optional<InitializationException>> verify(
      UpstreamCluster upstream, Optional<UpstreamCluster> serving) {
    return CompletableFuture.completedFuture(Optional.empty());
  }

  /** Returns whether the clients have left the upstream cluster, which must never serve again. */
  default boolean isAbandoned() {
    return false;
  }
}
