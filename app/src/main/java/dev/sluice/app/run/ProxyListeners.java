package dev.sluice.app.run;

import dev.sluice.lifecycle.LifecycleSnapshot;
import dev.sluice.lifecycle.TransitionResult;
import dev.sluice.lifecycle.VirtualClusterState.Failed;
import dev.sluice.proxy.LifecycleListener;
import java.util.List;

/** Forwards lifecycle events to several listeners in order. */
record ProxyListeners(List<LifecycleListener> all) implements LifecycleListener {

  ProxyListeners {
    all = List.copyOf(all);
  }

  @Override
  public void stepped(LifecycleSnapshot before, LifecycleSnapshot after, TransitionResult step) {
    all.forEach(one -> one.stepped(before, after, step));
  }

  @Override
  public void failed(LifecycleSnapshot life, Failed state) {
    all.forEach(one -> one.failed(life, state));
  }

  @Override
  public void added(String name) {
    all.forEach(one -> one.added(name));
  }

  @Override
  public void removed(String name) {
    all.forEach(one -> one.removed(name));
  }
}
