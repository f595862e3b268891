// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.cluster;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.sluice.proxy.runtime.net.ControlExecutor;
import dev.sluice.proxy.runtime.net.ProxyContext;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.function.Supplier;

/**
 * The progress of one generation's preparation, whose steps run in sequence on a virtual thread.
 *
 * <p>A timeout or a cancellation does not wait for that thread, which may hang in a filter or in
 * the file system. Instead, each step registers its resources with {@link #onFailure}. A failure
 * releases the registered resources, and a resource that is registered later is released at once.
 */
final class Preparation {

  private final ProxyContext proxy;

  /** Completes, on the control thread, with the reason why the preparation has ended early. */
  private final CompletableFuture<Throwable> failure = new CompletableFuture<>();

  private volatile String step;

  Preparation(ProxyContext proxy, String firstStep) {
    this.proxy = proxy;
    this.step = firstStep;
  }

  /** Returns the current step, which the message of a timeout names. */
  String step() {
    return step;
  }

  boolean hasFailed() {
    return failure.isDone();
  }

  /** Runs the actions of {@link #onFailure}, and returns whether this is the first failure. */
  boolean fail(Throwable cause) {
    return failure.complete(cause);
  }

  /** Releases a resource when the preparation fails, or now if it has failed already. */
  void onFailure(Runnable release) {
    var _ = failure.thenRun(() -> ControlExecutor.runGuarded(release));
  }

  void begin(String nextStep) {
    checkNotFailed();
    step = nextStep;
  }

  private void checkNotFailed() {
    if (failure.isDone()) {
      throw new CancellationException();
    }
  }

  /**
   * Starts an action on the control thread, and blocks the virtual thread until the action
   * completes. A timeout or cancellation of the preparation ends the wait with an exception.
   */
  <T> T await(Supplier<CompletionStage<T>> action) throws Exception {
    CompletableFuture<T> stage =
        completedFuture(action).thenComposeAsync(this::startUnlessFailed, proxy.controlExecutor());
    onFailure(() -> stage.cancel(false));
    try {
      return stage.get();
    } catch (ExecutionException e) {
      throw e.getCause() instanceof Exception cause ? cause : e;
    }
  }

  private <T> CompletionStage<T> startUnlessFailed(Supplier<CompletionStage<T>> action) {
    checkNotFailed();
    return action.get();
  }

  <T> T onControlThread(Supplier<T> action) throws Exception {
    return await(() -> completedFuture(action.get()));
  }
}
