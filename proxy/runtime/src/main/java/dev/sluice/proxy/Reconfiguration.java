package dev.sluice.proxy;

import dev.sluice.lifecycle.LifecycleEvent;
import dev.sluice.lifecycle.LifecycleSnapshot;
import dev.sluice.lifecycle.TransitionResult;
import dev.sluice.lifecycle.VirtualClusterState.Fallback;
import dev.sluice.lifecycle.VirtualClusterState.Way;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;

/**
 * Exposes the individual steps of a reload. The caller compares configurations, chooses the switch
 * mode and waits for the results.
 *
 * <p>A typical caller invokes {@link #accept}, waits with {@link #until} for the generation to be
 * prepared, compares the {@link #upstreamClusterId} of both generations, invokes {@link #switchTo}
 * and waits for the reload to complete. {@link VirtualClusterStatus#lastDrain} then holds the
 * result.
 *
 * <p>Thread-safe and non-blocking. Stages complete on the control thread, so dependent actions must
 * not block. They fail with {@link IllegalStateException} after shutdown. Results are empty for an
 * unknown virtual cluster.
 */
public final class Reconfiguration {

  private final VirtualClusterManager host;
  private final Control control;

  Reconfiguration(VirtualClusterManager host, Control control) {
    this.host = host;
    this.control = control;
  }

  /**
   * Submits a configuration to the virtual cluster that it names. A serving cluster prepares it in
   * the background. An initializing or failed cluster applies it directly, without a switch.
   */
  public Optional<CompletionStage<ConfigSubmission>> accept(VirtualClusterConfig spec) {
    return host.host(spec.name()).map(one -> control.supply(() -> one.accept(spec)));
  }

  /** Discards a submitted generation that has not taken over. */
  public Optional<CompletionStage<TransitionResult>> cancel(String name, int generation) {
    return host.host(name)
        .map(one -> control.supply(() -> one.tell(new LifecycleEvent.ReloadCancelled(generation))));
  }

  /**
   * Switches to a prepared generation and starts the serving generation's drain timeout.
   *
   * @param fallback what to do if the generation cannot be installed after a drain
   */
  public Optional<CompletionStage<TransitionResult>> switchTo(
      String name, int generation, Way way, Fallback fallback) {
    return host.host(name)
        .map(
            one ->
                control.supply(
                    () ->
                        one.tell(
                            new LifecycleEvent.SwitchAsked(
                                generation, way, fallback, host.deadline(one)))));
  }

  /**
   * Adds a virtual cluster, or starts a stopped one of the same name with this configuration.
   *
   * @return a rejection if the cluster exists and is not stopped
   */
  public CompletionStage<TransitionResult> add(VirtualClusterConfig spec) {
    return control.supply(() -> host.add(spec));
  }

  /** Drains a virtual cluster and removes it once it has stopped. */
  public Optional<CompletionStage<TransitionResult>> remove(String name) {
    return host.host(name).map(one -> control.supply(() -> host.remove(one)));
  }

  /**
   * Waits without a timeout for the lifecycle to satisfy a condition. The last state of a removed
   * cluster is stopped.
   *
   * @param wanted evaluated on the control thread after every transition
   */
  public Optional<CompletionStage<LifecycleSnapshot>> until(
      String name, Predicate<LifecycleSnapshot> wanted) {
    return host.host(name).map(one -> control.compose(() -> one.until(wanted)));
  }

  /**
   * Returns the ID of a generation's upstream cluster. Empty if the cluster was unreachable or
   * requires authentication, or if the generation is not active.
   */
  public Optional<String> upstreamClusterId(String name, int generation) {
    return host.host(name).flatMap(one -> one.generations().clusterId(generation));
  }
}
