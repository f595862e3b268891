package dev.sluice.proxy.cluster;

import dev.sluice.lifecycle.VirtualClusterLifecycle;
import io.netty.util.concurrent.EventExecutor;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Completes futures when a virtual cluster's lifecycle satisfies their conditions. Use only on the
 * control thread.
 */
final class StateWaiters {

  private record Waiter(
      Predicate<VirtualClusterLifecycle> condition,
      CompletableFuture<VirtualClusterLifecycle> future) {}

  private final EventExecutor controlExecutor;
  private final List<Waiter> waiters = new ArrayList<>();

  StateWaiters(EventExecutor controlExecutor) {
    this.controlExecutor = controlExecutor;
  }

  /** Returns a stage for the first matching snapshot, which may be the current one. */
  CompletionStage<VirtualClusterLifecycle> await(
      Predicate<VirtualClusterLifecycle> condition, VirtualClusterLifecycle current) {
    if (condition.test(current)) {
      return CompletableFuture.completedFuture(current);
    }
    var future = new CompletableFuture<VirtualClusterLifecycle>();
    waiters.add(new Waiter(condition, future));
    return future;
  }

  /** Checks the conditions after the current control thread task completes. */
  void onStateChanged(Supplier<VirtualClusterLifecycle> lifecycle) {
    if (!waiters.isEmpty()) {
      controlExecutor.execute(() -> completeSatisfied(lifecycle.get()));
    }
  }

  private void completeSatisfied(VirtualClusterLifecycle lifecycle) {
    var satisfied = waiters.stream().filter(waiter -> waiter.condition.test(lifecycle)).toList();
    waiters.removeAll(satisfied);
    satisfied.forEach(waiter -> waiter.future.complete(lifecycle));
  }
}
