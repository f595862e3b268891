// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.filterchain;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadPoolExecutor;

/**
 * Runs the actions of {@link dev.sluice.proxy.filter.api.FilterExecutor#logWithoutLoss}, one at a
 * time for the whole process.
 *
 * <p>An action must not wait inside the logging library, whose locks the event loops need too. The
 * stream behind the log therefore only queues its lines and calls {@link #awaitAfterAction}, and
 * this class waits once the action has returned.
 *
 * <p>Thread-safe.
 */
public final class LosslessLog {
  /** The writes that the running action has queued. */
  private static final ScopedValue<List<CompletableFuture<?>>> WRITES = ScopedValue.newInstance();

  /** The connection limits bound the queue, because a closed connection withdraws its request. */
  private static final ThreadPoolExecutor EXECUTOR = FilterChain.newExecutor("lossless-log-", 1);

  private LosslessLog() {}

  /** Returns whether the calling thread's lines must not be dropped. */
  public static boolean isRequired() {
    return WRITES.isBound();
  }

  /** Makes the running action wait for a write. Call only if {@link #isRequired}. */
  public static void awaitAfterAction(CompletableFuture<?> written) {
    WRITES.get().add(written);
  }

  /** Returns a future whose cancellation withdraws the action, unless it has started. */
  public static CompletableFuture<Void> submit(Runnable logging) {
    var result = new CompletableFuture<Void>();
    Runnable task =
        () -> {
          try {
            var writes = new ArrayList<CompletableFuture<?>>();
            ScopedValue.where(WRITES, writes).run(logging);
            writes.forEach(CompletableFuture::join);
            result.complete(null);
          } catch (RuntimeException | Error e) {
            result.completeExceptionally(e);
          }
        };
    EXECUTOR.execute(task);
    var _ =
        result.whenComplete(
            (_, _) -> {
              if (result.isCancelled()) {
                EXECUTOR.remove(task);
              }
            });
    return result;
  }
}
