// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.net;

import io.netty.util.concurrent.ScheduledFuture;
import io.netty.util.concurrent.SingleThreadEventExecutor;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The single thread on which all virtual cluster state changes.
 *
 * <p>Unlike Netty's default executor, it survives a task that throws. Otherwise one exception would
 * prevent all later drains, reloads and shutdown.
 */
public final class ControlExecutor extends SingleThreadEventExecutor {

  private static final Logger LOG = LoggerFactory.getLogger(ControlExecutor.class);

  public ControlExecutor(ThreadFactory threadFactory) {
    super(null, threadFactory, true);
  }

  /** Runs a task on the control thread. The stage fails if the proxy has shut down. */
  public <T> CompletionStage<T> supply(Supplier<T> task) {
    try {
      return CompletableFuture.supplyAsync(task, this);
    } catch (RejectedExecutionException e) {
      return CompletableFuture.failedFuture(
          new IllegalStateException("The proxy has shut down", e));
    }
  }

  /** Like {@link #supply}, for an asynchronous task. */
  public <T> CompletionStage<T> compose(Supplier<CompletionStage<T>> task) {
    return supply(task).thenCompose(Function.identity());
  }

  /** Guards the task, because nobody reads the future of a timer. */
  @Override
  public ScheduledFuture<?> schedule(Runnable task, long delay, TimeUnit unit) {
    return super.schedule(() -> runGuarded(task), delay, unit);
  }

  @Override
  protected void run() {
    do {
      var task = takeTask();
      if (task != null) {
        runGuarded(task);
        updateLastExecutionTime();
      }
    } while (!confirmShutdown());
  }

  /**
   * Runs a task and logs what it throws. Periodic tasks need this because an executor silently
   * cancels one that throws.
   */
  public static void runGuarded(Runnable task) {
    try {
      task.run();
    } catch (RuntimeException | Error e) {
      try {
        LOG.atError().setCause(e).log("Uncaught exception in control thread task");
      } catch (OutOfMemoryError _) {
        // Logging needs memory too, and later tasks must still run.
      }
    }
  }
}
