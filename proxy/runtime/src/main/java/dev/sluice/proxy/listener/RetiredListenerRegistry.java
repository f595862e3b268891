package dev.sluice.proxy.listener;

import dev.sluice.lifecycle.reload.BindAddress;
import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.Future;
import io.netty.util.concurrent.Promise;
import io.netty.util.concurrent.PromiseCombiner;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * Tracks the virtual clusters that have retired listeners, so that others can claim those
 * addresses. Use only on the control thread.
 */
public final class RetiredListenerRegistry {

  private final EventExecutor controlExecutor;
  private final Set<ListenerManager> managers = new LinkedHashSet<>();

  RetiredListenerRegistry(EventExecutor controlExecutor) {
    this.controlExecutor = controlExecutor;
  }

  void update(ListenerManager manager, boolean hasRetiredListeners) {
    if (hasRetiredListeners) {
      managers.add(manager);
    } else {
      managers.remove(manager);
    }
  }

  /** Closes the retired listeners of other virtual clusters on the given addresses. */
  Future<?> closeRetired(Collection<BindAddress> addresses, ListenerManager requester) {
    var combiner = new PromiseCombiner(controlExecutor);
    for (var manager : List.copyOf(managers)) {
      if (!manager.equals(requester)) {
        combiner.add((Future<?>) manager.closeRetired(addresses));
      }
    }
    Promise<Void> allClosed = controlExecutor.newPromise();
    combiner.finish(allClosed);
    return allClosed;
  }
}
