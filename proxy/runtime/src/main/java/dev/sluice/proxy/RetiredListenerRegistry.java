package dev.sluice.proxy;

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
final class RetiredListenerRegistry {

  private final EventExecutor control;
  private final Set<ListenerManager> all = new LinkedHashSet<>();

  RetiredListenerRegistry(EventExecutor control) {
    this.control = control;
  }

  void note(ListenerManager one, boolean lingers) {
    if (lingers) {
      all.add(one);
    } else {
      all.remove(one);
    }
  }

  /** Closes the retired listeners of other virtual clusters on the given addresses. */
  Future<?> giveUp(Collection<BindAddress> wanted, ListenerManager by) {
    var leaving = new PromiseCombiner(control);
    for (var one : List.copyOf(all)) {
      if (!one.equals(by)) {
        leaving.add((Future<?>) one.giveUp(wanted));
      }
    }
    Promise<Void> left = control.newPromise();
    leaving.finish(left);
    return left;
  }
}
