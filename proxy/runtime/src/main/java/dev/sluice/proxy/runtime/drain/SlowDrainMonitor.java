// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.drain;

import dev.sluice.proxy.runtime.connection.ClientConnection;
import dev.sluice.proxy.runtime.connection.UndrainedConnectionInfo;
import dev.sluice.proxy.runtime.net.ControlExecutor;
import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.Future;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Periodically samples the remaining connections of a drain to find out what it is waiting for. Use
 * only on the control thread unless noted otherwise.
 */
final class SlowDrainMonitor {

  static final Duration POLL_INTERVAL = Duration.ofSeconds(1);

  static final Duration SLOW_THRESHOLD = Duration.ofSeconds(3);

  static final int MAX_REPORTED = 5;

  static final int MAX_SAMPLED = 200;

  private static final Comparator<UndrainedConnectionInfo> LONGEST_FIRST =
      Comparator.comparing(UndrainedConnectionInfo::waitTime).reversed();

  private final Supplier<Stream<ClientConnection>> remainingConnections;
  private final EventExecutor controlExecutor;
  private final Consumer<List<UndrainedConnectionInfo>> onSlow;
  private final long startNanos = System.nanoTime();
  private final Future<?> timer;

  private CompletableFuture<?> sampling = CompletableFuture.completedFuture(true);
  private boolean reported;
  private volatile List<UndrainedConnectionInfo> longestWaiting = List.of();

  /**
   * Starts monitoring.
   *
   * @param remainingConnections called on the control thread
   * @param onSlow called once if connections remain after {@link #SLOW_THRESHOLD}
   */
  SlowDrainMonitor(
      Supplier<Stream<ClientConnection>> remainingConnections,
      EventExecutor controlExecutor,
      Consumer<List<UndrainedConnectionInfo>> onSlow) {
    this.remainingConnections = remainingConnections;
    this.controlExecutor = controlExecutor;
    this.onSlow = onSlow;
    this.timer =
        controlExecutor.scheduleAtFixedRate(
            () -> ControlExecutor.runGuarded(this::poll),
            POLL_INTERVAL.toMillis(),
            POLL_INTERVAL.toMillis(),
            TimeUnit.MILLISECONDS);
  }

  /** Returns up to {@value #MAX_REPORTED} connections from the last poll. Thread-safe. */
  List<UndrainedConnectionInfo> longestWaiting() {
    return longestWaiting;
  }

  void stop() {
    timer.cancel(false);
  }

  /** Samples connections on their event loops. An unresponsive loop only delays the next poll. */
  private void poll() {
    if (sampling.isDone()) {
      var samples =
          remainingConnections
              .get()
              .limit(MAX_SAMPLED)
              .map(ClientConnection::describeDrainBlocker)
              .toList();
      sampling =
          CompletableFuture.allOf(samples.toArray(CompletableFuture<?>[]::new))
              .thenRunAsync(
                  () -> onSampled(samples.stream().map(CompletableFuture::resultNow)),
                  controlExecutor);
    }
  }

  private void onSampled(Stream<UndrainedConnectionInfo> samples) {
    longestWaiting = samples.sorted(LONGEST_FIRST).limit(MAX_REPORTED).toList();
    if (!reported
        && !longestWaiting.isEmpty()
        && !timer.isCancelled()
        && System.nanoTime() - startNanos >= SLOW_THRESHOLD.toNanos()) {
      reported = true;
      onSlow.accept(longestWaiting);
    }
  }
}
