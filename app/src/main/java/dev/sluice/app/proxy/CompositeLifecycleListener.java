package dev.sluice.app.proxy;

import dev.sluice.lifecycle.TransitionResult;
import dev.sluice.lifecycle.VirtualClusterLifecycle;
import dev.sluice.lifecycle.VirtualClusterState.Failed;
import dev.sluice.proxy.cluster.LifecycleListener;
import java.util.List;

/** Forwards lifecycle events to several listeners in order. */
record CompositeLifecycleListener(List<LifecycleListener> listeners) implements LifecycleListener {

  CompositeLifecycleListener {
    listeners = List.copyOf(listeners);
  }

  @Override
  public void onTransition(
      VirtualClusterLifecycle before, VirtualClusterLifecycle after, TransitionResult result) {
    listeners.forEach(listener -> listener.onTransition(before, after, result));
  }

  @Override
  public void onFailed(VirtualClusterLifecycle snapshot, Failed state) {
    listeners.forEach(listener -> listener.onFailed(snapshot, state));
  }

  @Override
  public void onAdded(String name) {
    listeners.forEach(listener -> listener.onAdded(name));
  }

  @Override
  public void onRemoved(String name) {
    listeners.forEach(listener -> listener.onRemoved(name));
  }
}
