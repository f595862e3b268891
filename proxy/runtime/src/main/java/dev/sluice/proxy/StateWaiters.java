package dev.sluice.proxy;

import dev.sluice.lifecycle.LifecycleSnapshot;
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

  private record Waiting(
      Predicate<LifecycleSnapshot> wanted, CompletableFuture<LifecycleSnapshot> told) {}

  private final EventExecutor control;
  private final List<Waiting> waiting = new ArrayList<>();

  StateWaiters(EventExecutor control) {
    this.control = control;
  }

  /** Returns a stage for the first matching snapshot, which may be the current one. */
  CompletionStage<LifecycleSnapshot> until(
      Predicate<LifecycleSnapshot> wanted, LifecycleSnapshot now) {
    if (wanted.test(now)) {
      return CompletableFuture.completedFuture(now);
    }
    var told = new CompletableFuture<LifecycleSnapshot>();
    waiting.add(new Waiting(wanted, told));
    return told;
  }

  /** Checks the conditions after the current control thread task completes. */
  void look(Supplier<LifecycleSnapshot> life) {
    if (!waiting.isEmpty()) {
      control.execute(() -> tell(life.get()));
    }
  }

  private void tell(LifecycleSnapshot life) {
    var content = waiting.stream().filter(each -> each.wanted.test(life)).toList();
    waiting.removeAll(content);
    content.forEach(each -> each.told.complete(life));
  }
}
