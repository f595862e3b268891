package dev.sluice.proxy.net;

import io.netty.util.concurrent.EventExecutor;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Function;
import java.util.function.Supplier;

/** Submits tasks to the control thread from any thread. */
public record ControlDispatcher(EventExecutor executor) {

  /** Runs a task on the control thread. The stage fails if the proxy has shut down. */
  public <T> CompletionStage<T> supply(Supplier<T> task) {
    try {
      return CompletableFuture.supplyAsync(task, executor);
    } catch (RejectedExecutionException e) {
      return CompletableFuture.failedFuture(
          new IllegalStateException("expected a running proxy, found it ended; start it again", e));
    }
  }

  /** Like {@link #supply}, for an asynchronous task. */
  public <T> CompletionStage<T> compose(Supplier<CompletionStage<T>> task) {
    return supply(task).thenCompose(Function.identity());
  }
}
