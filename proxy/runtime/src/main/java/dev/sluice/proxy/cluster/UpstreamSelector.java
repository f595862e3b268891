package dev.sluice.proxy.cluster;

import dev.sluice.lifecycle.VirtualClusterLifecycle;
import dev.sluice.proxy.config.VirtualClusterConfig;
import dev.sluice.proxy.net.ProxyContext;
import dev.sluice.proxy.upstream.ClusterIdRegistry;
import io.netty.util.concurrent.Future;
import java.util.Optional;

/**
 * Lets another module decide which Kafka cluster a virtual cluster serves. Each virtual cluster has
 * one selector, which can
 *
 * <ul>
 *   <li>supply the upstream cluster and the filters of the next generation, in {@link #select};
 *   <li>pause the clients, by calling {@link VirtualCluster#reconfigure} and then selecting a
 *       generation with a {@link Selection#pause};
 *   <li>have the clients refused with a reason, by calling {@link VirtualCluster#refuseClients}.
 * </ul>
 *
 * <p>The runtime calls all methods except {@link #status} on the control thread. None may block.
 */
public interface UpstreamSelector {

  /** Creates the selectors of one process. */
  interface Factory {

    /** Serves every virtual cluster as it is configured, and rejects any {@code SelectorConfig}. */
    Factory NONE =
        new Factory() {
          @Override
          public UpstreamSelector create(
              VirtualCluster cluster, ClusterIdRegistry clusterIds, ProxyContext proxy) {
            return (requested, _) -> predict(requested, clusterIds, proxy);
          }

          @Override
          public Future<Selection> predict(
              VirtualClusterConfig config, ClusterIdRegistry clusterIds, ProxyContext proxy) {
            var control = proxy.controlExecutor();
            return config.selector().isEmpty()
                ? control.newSucceededFuture(() -> config)
                : control.newFailedFuture(
                    new IllegalStateException(
                        "The proxy was started without an upstream selector"));
          }
        };

    /** Creates the selector of a virtual cluster that has no generation yet. */
    UpstreamSelector create(
        VirtualCluster cluster, ClusterIdRegistry clusterIds, ProxyContext proxy);

    /** Like {@link #select}, for the dry run of a virtual cluster that is not serving. */
    Future<Selection> predict(
        VirtualClusterConfig config, ClusterIdRegistry clusterIds, ProxyContext proxy);
  }

  /** What a selector adds to the status of its virtual cluster. */
  interface Status {}

  /**
   * Chooses what the next generation serves.
   *
   * @param dryRun whether the generation will never serve, so that the choice must leave no trace
   * @return a future that may fail with {@code InitializationException}
   */
  Future<Selection> select(VirtualClusterConfig requested, boolean dryRun);

  /** Called after the state or the configuration of the virtual cluster may have changed. */
  default void onChanged() {}

  /**
   * Called when the drain of a pause has ended. New connections wait until the selector calls
   * {@link VirtualCluster#endPause}.
   */
  default void onPaused() {}

  /** Called about once a second. */
  default void poll() {}

  /** Returns a snapshot that is consistent with the given lifecycle. Called on any thread. */
  default Optional<Status> status(VirtualClusterLifecycle lifecycle) {
    return Optional.empty();
  }

  /** Called when the virtual cluster has been removed. */
  default void close() {}
}
