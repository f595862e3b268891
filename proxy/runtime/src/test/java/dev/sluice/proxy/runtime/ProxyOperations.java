// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime;

import dev.sluice.proxy.lifecycle.TransitionResult;
import dev.sluice.proxy.lifecycle.VirtualClusterLifecycle;
import dev.sluice.proxy.lifecycle.VirtualClusterState.GenerationChange;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Serving;
import dev.sluice.proxy.lifecycle.VirtualClusterState.SwitchMode;
import dev.sluice.proxy.runtime.cluster.LifecycleListener;
import dev.sluice.proxy.runtime.config.ProxyConfig;
import dev.sluice.proxy.runtime.config.VirtualClusterConfig;
import dev.sluice.proxy.runtime.drain.DrainReport;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.Clock;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.awaitility.Awaitility;

/** Blocking wrappers for the proxy's asynchronous operations. */
public final class ProxyOperations {

  private static final long TIMEOUT_SECONDS = 60;

  private ProxyOperations() {}

  /** Starts a proxy in this JVM, without waiting for it to serve. */
  public static Proxy start(
      ProxyConfig config, MeterRegistry registry, LifecycleListener... listeners) {
    return Proxy.start(config, registry, Clock.systemUTC(), List.of(listeners), Optional.empty());
  }

  public static <T> T awaitResult(Optional<CompletionStage<T>> stage) {
    return awaitResult(stage.orElseThrow());
  }

  public static <T> T awaitResult(CompletionStage<T> stage) {
    try {
      return stage.toCompletableFuture().get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
    } catch (InterruptedException | ExecutionException | TimeoutException e) {
      throw new AssertionError("The operation did not complete", e);
    }
  }

  public static VirtualClusterLifecycle awaitReloadComplete(ProxyFixture proxy) {
    var reloaded =
        awaitResult(
            ReloadSteps.of(proxy.proxy())
                .awaitState(ProxyFixture.NAME, lifecycle -> !lifecycle.state().isReloading()));
    proxy.awaitPendingTasks();
    return reloaded;
  }

  /** Waits for the last drain's report, which is published shortly after the drain ends. */
  public static DrainReport awaitDrainReport(ProxyFixture proxy) {
    Awaitility.await().until(() -> proxy.status().lastDrain().isPresent());
    proxy.awaitPendingTasks();
    return proxy.status().lastDrain().orElseThrow();
  }

  /** Waits until the generation's preparation has succeeded or failed. */
  public static VirtualClusterLifecycle awaitPrepared(ProxyFixture proxy, int generation) {
    return awaitResult(
        ReloadSteps.of(proxy.proxy())
            .awaitState(
                ProxyFixture.NAME,
                lifecycle ->
                    !(lifecycle.state() instanceof Serving(_, GenerationChange.Preparing(int next))
                        && next == generation)));
  }

  /** Submits a configuration, waits until it is prepared, and starts the switch to it. */
  public static TransitionResult switchTo(
      ProxyFixture proxy, VirtualClusterConfig config, SwitchMode mode) {
    var submission = awaitResult(ReloadSteps.of(proxy.proxy()).submit(config));
    awaitPrepared(proxy, submission.generation());
    return awaitResult(
        ReloadSteps.of(proxy.proxy()).switchTo(config.name(), submission.generation(), mode));
  }
}
