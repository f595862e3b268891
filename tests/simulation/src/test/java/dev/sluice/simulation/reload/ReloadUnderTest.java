package dev.sluice.simulation.reload;

import dev.sluice.lifecycle.listener.ListenerKey;
import dev.sluice.lifecycle.listener.ListenerSet;
import dev.sluice.lifecycle.reload.BindAddress;
import dev.sluice.lifecycle.reload.ConfigFingerprint;
import dev.sluice.lifecycle.reload.ReloadEvent;
import dev.sluice.lifecycle.reload.ReloadPlan;
import dev.sluice.lifecycle.reload.ReloadPlanner;
import dev.sluice.lifecycle.reload.ReloadPolicy;
import dev.sluice.lifecycle.reload.ReloadQueue;
import dev.sluice.lifecycle.reload.ReloadState;
import dev.sluice.lifecycle.reload.ReloadStateMachine;
import dev.sluice.lifecycle.reload.ReloadTransition;
import dev.sluice.lifecycle.reload.RunningCluster;
import java.time.Instant;
import java.util.Collection;
import java.util.SortedMap;

/**
 * Delegates to the production reload and listener logic. Mutants override a method to inject a bug.
 */
public interface ReloadUnderTest {

  ReloadUnderTest REAL = new ReloadUnderTest() {};

  default ReloadPlan plan(
      Collection<RunningCluster> clusters, SortedMap<String, ConfigFingerprint> desired) {
    return ReloadPlanner.plan(clusters, desired);
  }

  default ReloadTransition start(ReloadPlan plan, ReloadPolicy policy) {
    return ReloadStateMachine.start(plan, policy);
  }

  default ReloadTransition handle(ReloadState state, ReloadEvent event) {
    return ReloadStateMachine.handle(state, event);
  }

  default ReloadQueue.Update submit(ReloadQueue queue, long reloadId) {
    return queue.submit(reloadId);
  }

  default ReloadQueue.Update complete(ReloadQueue queue) {
    return queue.complete();
  }

  default ListenerSet.Update release(
      ListenerSet listeners, Collection<ListenerKey> keys, Instant now) {
    return listeners.release(keys, now);
  }

  default ListenerSet.Update yieldToOtherCluster(
      ListenerSet listeners, Collection<BindAddress> bindAddresses, Instant now) {
    return listeners.yieldToOtherCluster(bindAddresses, now);
  }

  default ListenerSet.Update expire(ListenerSet listeners, Instant now) {
    return listeners.expire(now);
  }
}
