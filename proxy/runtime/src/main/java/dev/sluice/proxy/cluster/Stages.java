package dev.sluice.proxy.cluster;

import io.netty.util.concurrent.Future;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;

/** Adapts Netty's futures and blocking calls to {@link CompletableFuture}. */
final class Stages {

  private Stages() {}

  /** Returns a stage that completes on the future's executor. */
  static <T> CompletableFuture<T> of(Future<T> future) {
    var stage = new CompletableFuture<T>();
    future.addListener(
        _ -> {
          if (future.isSuccess()) {
            stage.complete(future.getNow());
          } else {
            stage.completeExceptionally(future.cause());
          }
        });
    return stage;
  }

  /** Runs a blocking task on a new virtual thread, where the stage also completes. */
  static <T> CompletableFuture<T> onVirtualThread(String threadName, Callable<T> task) {
    var stage = new CompletableFuture<T>();
    Runnable run =
        () -> {
          try {
            stage.complete(task.call());
          } catch (Exception | Error e) {
            stage.completeExceptionally(e);
          }
        };
    Thread.ofVirtual().name(threadName).start(run);
    return stage;
  }
}
