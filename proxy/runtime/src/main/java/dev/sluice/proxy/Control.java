package dev.sluice.proxy;

import io.netty.util.concurrent.EventExecutor;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Function;
import java.util.function.Supplier;

/** Submits tasks to the control thread from any thread. */
record Control(EventExecutor executor) {

  /** Runs a task on the control thread. The stage fails if the proxy has shut down. */
  <T> CompletionStage<T> supply(Supplier<T> asked) {
    try {
      return CompletableFuture.supplyAsync(asked, executor);
    } catch (RejectedExecutionException e) {
      return CompletableFuture.failedFuture(
          new IllegalStateException("expected a running proxy, found it ended; start it again", e));
    }
  }

  /** Like {@link #supply}, for an asynchronous task. */
  <T> CompletionStage<T> compose(Supplier<CompletionStage<T>> asked) {
    return supply(asked).thenCompose(Function.identity());
  }
}
