package dev.sluice.simulation.reload;

import dev.sluice.lifecycle.doors.ListenerKey;
import dev.sluice.lifecycle.doors.ListenerSet;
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
public interface ReloadDecisions {

  ReloadDecisions REAL = new ReloadDecisions() {};

  default ReloadPlan compare(
      Collection<RunningCluster> present, SortedMap<String, ConfigFingerprint> asked) {
    return ReloadPlanner.of(present, asked);
  }

  default ReloadTransition begin(ReloadPlan plan, ReloadPolicy policy) {
    return ReloadStateMachine.begin(plan, policy);
  }

  default ReloadTransition on(ReloadState state, ReloadEvent event) {
    return ReloadStateMachine.on(state, event);
  }

  default ReloadQueue.Turn asked(ReloadQueue line, long number) {
    return line.asked(number);
  }

  default ReloadQueue.Turn ended(ReloadQueue line) {
    return line.ended();
  }

  default ListenerSet.Turn leave(ListenerSet doors, Collection<ListenerKey> left, Instant now) {
    return doors.unnamed(left, now);
  }

  default ListenerSet.Turn want(ListenerSet doors, Collection<BindAddress> places, Instant now) {
    return doors.wanted(places, now);
  }

  default ListenerSet.Turn tick(ListenerSet doors, Instant now) {
    return doors.at(now);
  }
}
