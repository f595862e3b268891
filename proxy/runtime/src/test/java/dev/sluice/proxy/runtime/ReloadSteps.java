// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime;

import dev.sluice.proxy.lifecycle.LifecycleEvent;
import dev.sluice.proxy.lifecycle.TransitionResult;
import dev.sluice.proxy.lifecycle.VirtualClusterLifecycle;
import dev.sluice.proxy.lifecycle.VirtualClusterState;
import dev.sluice.proxy.lifecycle.VirtualClusterState.SwitchMode;
import dev.sluice.proxy.runtime.cluster.CommandOutcome;
import dev.sluice.proxy.runtime.cluster.VirtualClusterManager;
import dev.sluice.proxy.runtime.cluster.VirtualClusterStatus;
import dev.sluice.proxy.runtime.config.VirtualClusterConfig;
import dev.sluice.proxy.runtime.net.ControlExecutor;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;

/**
 * Lets a test run the individual steps of a reload. The caller compares configurations, chooses the
 * switch mode and waits for the results.
 *
 * <p>A typical caller invokes {@link #submit}, waits with {@link #awaitState} for the generation to
 * be prepared, invokes {@link #switchTo} and waits for the reload to complete. {@link
 * VirtualClusterStatus#lastDrain} then holds the result.
 *
 * <p>Thread-safe and non-blocking. Stages complete on the control thread, so dependent actions must
 * not block. They fail with {@link IllegalStateException} after shutdown. Results are empty for an
 * unknown virtual cluster.
 */
public final class ReloadSteps {

  private final VirtualClusterManager clusterManager;
  private final ControlExecutor controlExecutor;

  private ReloadSteps(Proxy proxy) {
    this.clusterManager = proxy.clusterManager();
    this.controlExecutor = proxy.controlExecutor();
  }

  /** The generation that a configuration was given. */
  public record Submission(int generation) {}

  public static ReloadSteps of(Proxy proxy) {
    return new ReloadSteps(proxy);
  }

  /**
   * Submits a configuration to the virtual cluster that it names. A serving cluster prepares it in
   * the background. An initializing or failed cluster applies it directly, without a switch.
   */
  public Optional<CompletionStage<Submission>> submit(VirtualClusterConfig config) {
    return clusterManager
        .cluster(config.name())
        .map(
            cluster ->
                controlExecutor.supply(
                    () -> {
                      cluster.submit(config);
                      return new Submission(cluster.lifecycle().latestGeneration());
                    }));
  }

  /** Switches to a prepared generation and starts the serving generation's drain timeout. */
  public Optional<CompletionStage<TransitionResult>> switchTo(
      String name, int generation, SwitchMode mode) {
    return clusterManager
        .cluster(name)
        .map(
            cluster ->
                controlExecutor.supply(
                    () ->
                        cluster.handle(
                            new LifecycleEvent.SwitchRequested(
                                generation,
                                mode,
                                cluster.drainDeadline(),
                                false,
                                "Switched by the test."))));
  }

  /**
   * Adds a virtual cluster, or starts a stopped one of the same name with this configuration.
   *
   * @return a rejection if the cluster exists and is not stopped
   */
  public CompletionStage<TransitionResult> add(VirtualClusterConfig config) {
    return controlExecutor.supply(
        () -> clusterManager.start(config, VirtualClusterState.Setup.FRESH));
  }

  /** Drains a virtual cluster and removes it once it has stopped. */
  public Optional<CompletionStage<TransitionResult>> remove(String name) {
    return clusterManager
        .cluster(name)
        .map(cluster -> controlExecutor.supply(() -> clusterManager.remove(cluster)));
  }

  /**
   * Waits without a timeout for the lifecycle to satisfy a condition. The last state of a removed
   * cluster is stopped.
   *
   * @param condition evaluated on the control thread after every transition
   */
  public Optional<CompletionStage<VirtualClusterLifecycle>> awaitState(
      String name, Predicate<VirtualClusterLifecycle> condition) {
    return clusterManager
        .cluster(name)
        .map(cluster -> controlExecutor.compose(() -> cluster.awaitState(condition)));
  }

  /** Prepares a configuration, switches to it in the given mode, and waits for the end of that. */
  public CompletionStage<CommandOutcome> replace(VirtualClusterConfig config, SwitchMode mode) {
    var name = config.name();
    var cluster = clusterManager.cluster(name).orElseThrow();
    return submit(config)
        .orElseThrow()
        .thenCompose(_ -> awaitState(name, ReloadSteps::isReady).orElseThrow())
        .thenCompose(
            ready ->
                controlExecutor.compose(
                    () ->
                        switchTo(name, ready.latestGeneration(), mode)
                            .orElseThrow()
                            .thenCompose(cluster::awaitOutcome)));
  }

  private static boolean isReady(VirtualClusterLifecycle lifecycle) {
    return lifecycle.state()
        instanceof VirtualClusterState.Serving(_, VirtualClusterState.GenerationChange.Ready _);
  }
}
