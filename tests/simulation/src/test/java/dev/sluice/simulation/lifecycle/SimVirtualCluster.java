// SPDX-License-Identifier: Apache-2.0
package dev.sluice.simulation.lifecycle;

import dev.sluice.proxy.lifecycle.InitializationFailure;
import dev.sluice.proxy.lifecycle.LifecycleAction;
import dev.sluice.proxy.lifecycle.LifecycleEvent;
import dev.sluice.proxy.lifecycle.LifecycleEvent.DeadlinePassed;
import dev.sluice.proxy.lifecycle.LifecycleEvent.PrepareFailed;
import dev.sluice.proxy.lifecycle.LifecycleEvent.Prepared;
import dev.sluice.proxy.lifecycle.LifecycleEvent.Quiesced;
import dev.sluice.proxy.lifecycle.LifecycleEvent.RetryDue;
import dev.sluice.proxy.lifecycle.VirtualClusterLifecycle;
import dev.sluice.proxy.lifecycle.VirtualClusterState;
import dev.sluice.simulation.SeededRandom;
import dev.sluice.simulation.VirtualTime;
import java.time.Instant;
import java.util.List;

/**
 * A simulated runtime for one virtual cluster. Setups take time, fail and may complete after being
 * aborted, and timers are not cancelled.
 */
final class SimVirtualCluster {

  private final LifecycleSimulation simulation;
  private final VirtualTime time;
  private final SeededRandom random;
  private final ResourceTracker resources = new ResourceTracker();
  private final SimConnections connections;
  private final LifecycleInvariantChecker checker;
  private VirtualClusterLifecycle snapshot;

  SimVirtualCluster(LifecycleSimulation simulation, VirtualClusterLifecycle.Update initial) {
    this.simulation = simulation;
    time = simulation.time();
    random = simulation.random();
    connections = new SimConnections(time, random);
    checker = new LifecycleInvariantChecker(simulation.maxRetries());
    snapshot = initial.snapshot();
    execute(initial.result().actions());
  }

  VirtualClusterLifecycle snapshot() {
    return snapshot;
  }

  VirtualClusterState state() {
    return snapshot.state();
  }

  LifecycleInvariantChecker checker() {
    return checker;
  }

  ResourceTracker resources() {
    return resources;
  }

  /** Applies an event, executes its actions and checks the invariants. */
  void handle(LifecycleEvent event) {
    var before = snapshot.state();
    var result = simulation.logic().handle(snapshot.name(), before, event);
    simulation.trace().append(time.now() + " " + snapshot.name() + " " + event + " -> " + result);
    snapshot = snapshot.apply(result, event, time.now());
    checker.onTransition(before, event, result);
    execute(result.actions());
    check();
    simulation.onTransition(this);
  }

  void check() {
    checker.checkDeadline(snapshot.state(), time.now());
    switch (snapshot.state()) {
      case VirtualClusterState.Failed _, VirtualClusterState.Stopped _ ->
          LifecycleInvariant.NO_RESOURCES_WHEN_INACTIVE.require(
              resources.isEmpty() && connections.total() == 0,
              () -> snapshot.state() + " holds generations " + resources + ", " + connections);
      case VirtualClusterState.Serving serving -> checkServing(serving);
      case VirtualClusterState.Initializing _, VirtualClusterState.Draining _ ->
          LifecycleInvariant.RELEASED_ONCE.require(
              resources.count() <= 2, () -> snapshot.state() + " holds generations " + resources);
    }
  }

  private void checkServing(VirtualClusterState.Serving serving) {
    LifecycleInvariant.ONLY_PREPARED_GENERATIONS_SERVE.require(
        resources.isComplete(serving.generation()),
        () -> serving + " holds generations " + resources);
    boolean singleGeneration =
        serving.change() instanceof VirtualClusterState.GenerationChange.None;
    LifecycleInvariant.RELEASED_ONCE.require(
        resources.count() == (singleGeneration ? 1 : 2),
        () -> serving + " holds generations " + resources);
  }

  private void execute(List<LifecycleAction> actions) {
    for (var action : actions) {
      execute(action);
    }
  }

  private void execute(LifecycleAction action) {
    switch (action) {
      case LifecycleAction.PrepareGeneration(int generation, int attempt) -> {
        var allocation = resources.allocate(generation, attempt);
        time.schedule(random.durationMs(1, 400), () -> acquire(generation, allocation));
      }
      case LifecycleAction.InstallGeneration(int generation) -> install(generation);

      case LifecycleAction.AdmitClients(int generation) -> admit(generation);
      case LifecycleAction.SwitchGeneration next -> {
        admit(next.to());
        connections.move(next.from(), next.to(), () -> handle(new Quiesced(next.from())));
        startTimer(next.deadline());
      }
      case LifecycleAction.Quiesce(int generation, _, Instant deadline) -> {
        connections.quiesce(() -> handle(new Quiesced(generation)));
        startTimer(deadline);
      }
      case LifecycleAction.ChangePurpose _ -> {}
      case LifecycleAction.TightenDeadline(Instant deadline) -> startTimer(deadline);
      case LifecycleAction.ForceCloseConnections(int generation) ->
          connections.forceClose(generation);
      case LifecycleAction.AbortSetup(int generation) -> resources.release(generation);
      case LifecycleAction.ReleaseGeneration(int generation) -> {
        LifecycleInvariant.NO_RESOURCES_WHEN_INACTIVE.require(
            connections.count(generation) == 0,
            () -> "generation " + generation + " was released with open connections");
        resources.release(generation);
      }
      case LifecycleAction.ReleaseAll _ -> resources.releaseAll();
      case LifecycleAction.ScheduleRetry(Instant at) ->
          time.scheduleAt(at, () -> handle(new RetryDue(at)));
      case LifecycleAction.CancelRetry _ -> {} // Stale timers must be harmless.
    }
  }

  /** Acquires the next resource. An aborted setup may still report completion. */
  private void acquire(int generation, ResourceTracker.Allocation allocation) {
    if (allocation.isReleased()) {
      if (random.oneIn(2)) {
        handle(new Prepared(generation, allocation.attempt()));
      }
      return;
    }
    if (simulation.shouldInjectFault()) {
      handle(prepareFailed(generation, allocation.attempt()));
      return;
    }
    allocation.acquire();
    if (allocation.isComplete()) {
      handle(new Prepared(generation, allocation.attempt()));
      return;
    }
    time.schedule(random.durationMs(1, 400), () -> acquire(generation, allocation));
  }

  private void install(int generation) {
    LifecycleInvariant.ONLY_PREPARED_GENERATIONS_SERVE.require(
        resources.isComplete(generation),
        () -> "generation " + generation + " was installed before it was prepared");
    time.schedule(random.durationMs(1, 300), () -> handle(new Prepared(generation, 1)));
  }

  private void admit(int generation) {
    simulation.onClientAdmitted();
    LifecycleInvariant.ONLY_PREPARED_GENERATIONS_SERVE.require(
        resources.isComplete(generation), () -> "generation " + generation + " admits clients");
    connections.admit(generation);
  }

  private void startTimer(Instant deadline) {
    time.scheduleAt(deadline, () -> handle(new DeadlinePassed(deadline)));
  }

  private PrepareFailed prepareFailed(int generation, int attempt) {
    var failure =
        new InitializationFailure(time.now(), generation, attempt, "port_busy", "Simulated.");
    return new PrepareFailed(failure, simulation.decideRetry(attempt));
  }
}
