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
 * The virtual clusters that still listen where they do not want their clients any more: whoever
 * else wants such a place gets it. Belongs to the control thread.
 */
final class RetiredListenerRegistry {

  private final EventExecutor control;
  private final Set<ListenerManager> all = new LinkedHashSet<>();

  RetiredListenerRegistry(EventExecutor control) {
    this.control = control;
  }

  /** This one does so, or does no more. */
  void note(ListenerManager one, boolean lingers) {
    if (lingers) {
      all.add(one);
    } else {
      all.remove(one);
    }
  }

  /** Succeeds when nobody else lingers at these places. */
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
