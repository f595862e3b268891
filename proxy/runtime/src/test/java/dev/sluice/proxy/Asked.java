package dev.sluice.proxy;

import dev.sluice.lifecycle.LifecycleSnapshot;
import dev.sluice.lifecycle.TransitionResult;
import dev.sluice.lifecycle.VirtualClusterState.Change;
import dev.sluice.lifecycle.VirtualClusterState.Fallback;
import dev.sluice.lifecycle.VirtualClusterState.Serving;
import dev.sluice.lifecycle.VirtualClusterState.Way;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.awaitility.Awaitility;

/** Blocking wrappers for the proxy's asynchronous operations. */
final class Asked {

  private static final long PATIENCE_SECONDS = 60;

  private Asked() {}

  static <T> T of(Optional<CompletionStage<T>> asked) {
    return of(asked.orElseThrow());
  }

  static <T> T of(CompletionStage<T> asked) {
    try {
      return asked.toCompletableFuture().get(PATIENCE_SECONDS, TimeUnit.SECONDS);
    } catch (InterruptedException | ExecutionException | TimeoutException e) {
      throw new AssertionError("nothing came of what was asked", e);
    }
  }

  static LifecycleSnapshot untilSettled(ProxyUnderTest proxy) {
    return of(
        proxy
            .proxy()
            .reconfiguration()
            .until(ProxyUnderTest.NAME, life -> !life.state().isUnderReload()));
  }

  /** Waits for the last drain's report, which is published shortly after the drain ends. */
  static DrainReport lastDrain(ProxyUnderTest proxy) {
    return Awaitility.await()
        .atMost(Duration.ofSeconds(PATIENCE_SECONDS))
        .until(() -> proxy.view().lastDrain(), Optional::isPresent)
        .orElseThrow();
  }

  /** Waits until the generation's preparation has succeeded or failed. */
  static LifecycleSnapshot untilPrepared(ProxyUnderTest proxy, int generation) {
    return of(
        proxy
            .proxy()
            .reconfiguration()
            .until(
                ProxyUnderTest.NAME,
                life ->
                    !(life.state() instanceof Serving(_, Change.Preparing(int next))
                        && next == generation)));
  }

  /** Submits a configuration, waits until it is prepared, and starts the switch to it. */
  static TransitionResult switched(ProxyUnderTest proxy, VirtualClusterConfig next, Way way) {
    var accepted = of(proxy.proxy().reconfiguration().accept(next));
    untilPrepared(proxy, accepted.generation());
    return of(
        proxy
            .proxy()
            .reconfiguration()
            .switchTo(next.name(), accepted.generation(), way, Fallback.ROLL_BACK));
  }
}
