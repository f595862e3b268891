// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.net;

import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.Future;
import io.netty.util.concurrent.Promise;
import io.netty.util.concurrent.PromiseCombiner;
import java.time.Duration;
import java.util.Collection;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Composes Netty futures. Unlike a {@code CompletionStage}, each step runs on the given executor,
 * and failures are not wrapped.
 *
 * <p>A step that throws fails the result. Once the executor has shut down, steps are skipped and
 * the result never completes, because nothing waits for it any more.
 */
public final class NettyFutures {

  private NettyFutures() {}

  /** Runs the next step when the future completes, whether or not it succeeds. */
  public static <A, B> Future<B> handle(
      Future<A> future, EventExecutor executor, Function<Future<A>, Future<B>> next) {
    Promise<B> result = executor.newPromise();
    whenDone(future, executor, () -> runStep(() -> next.apply(future), executor, result));
    return result;
  }

  /** Runs the next step if the future succeeds. */
  public static <A, B> Future<B> then(
      Future<A> future, EventExecutor executor, Function<A, Future<B>> next) {
    return handle(
        future,
        executor,
        _ ->
            future.isSuccess()
                ? next.apply(future.getNow())
                : executor.newFailedFuture(future.cause()));
  }

  /** Converts the value if the future succeeds. */
  public static <A, B> Future<B> map(
      Future<A> future, EventExecutor executor, Function<A, B> mapper) {
    return then(future, executor, value -> executor.newSucceededFuture(mapper.apply(value)));
  }

  /** Runs the fallback if the future fails. */
  public static <T> Future<T> recover(
      Future<T> future, EventExecutor executor, Function<Throwable, Future<T>> fallback) {
    return handle(
        future, executor, _ -> future.isSuccess() ? future : fallback.apply(future.cause()));
  }

  /** Starts a step on the executor. */
  public static <T> Future<T> submit(EventExecutor executor, Supplier<Future<T>> step) {
    Promise<T> result = executor.newPromise();
    execute(executor, () -> runStep(step, executor, result));
    return result;
  }

  /** Runs a blocking task on a new virtual thread. The caller may complete the result earlier. */
  public static <T> Promise<T> runBlocking(
      String threadName, EventExecutor executor, Callable<T> task) {
    Promise<T> result = executor.newPromise();
    Runnable body =
        () -> {
          try {
            var value = task.call();
            execute(executor, () -> result.trySuccess(value));
          } catch (Exception | Error e) {
            UnexpectedErrors.logStackTrace(e);
            execute(executor, () -> result.tryFailure(e));
          }
        };
    Thread.ofVirtual().name(threadName).start(body);
    return result;
  }

  /** Succeeds when all futures have completed, even if some have failed. Call on the executor. */
  public static Promise<Void> allDone(
      Collection<? extends Future<?>> futures, EventExecutor executor) {
    Promise<Void> result = executor.newPromise();
    var combiner = new PromiseCombiner(executor);
    futures.forEach(combiner::add);
    combiner.finish(executor.<Void>newPromise().addListener(_ -> result.trySuccess(null)));
    return result;
  }

  /** Returns a stage that completes on the future's executor. */
  public static <T> CompletableFuture<T> toStage(Future<T> future) {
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

  /** Runs the action after the delay, unless the future has completed by then. */
  public static void onTimeout(
      Future<?> future, EventExecutor executor, Duration delay, Runnable action) {
    var timer =
        executor.schedule(UnexpectedErrors.guard(action), delay.toMillis(), TimeUnit.MILLISECONDS);
    future.addListener(_ -> timer.cancel(false));
  }

  /** Runs the action on the executor when the future completes. */
  public static void whenDone(Future<?> future, EventExecutor executor, Runnable action) {
    future.addListener(
        _ -> {
          if (executor.inEventLoop()) {
            action.run();
          } else {
            execute(executor, action);
          }
        });
  }

  private static <T> void runStep(
      Supplier<Future<T>> step, EventExecutor executor, Promise<T> result) {
    try {
      var outcome = step.get();
      whenDone(
          outcome,
          executor,
          () -> {
            if (outcome.isSuccess()) {
              result.trySuccess(outcome.getNow());
            } else {
              result.tryFailure(outcome.cause());
            }
          });
    } catch (RuntimeException | OutOfMemoryError e) {
      UnexpectedErrors.logStackTrace(e);
      result.tryFailure(e);
    }
  }

  private static void execute(EventExecutor executor, Runnable task) {
    try {
      executor.execute(task);
    } catch (RejectedExecutionException _) {
      // The proxy has shut down.
    }
  }
}
