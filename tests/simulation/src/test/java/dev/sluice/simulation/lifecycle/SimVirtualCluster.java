package dev.sluice.simulation.lifecycle;

import dev.sluice.lifecycle.InitializationFailure;
import dev.sluice.lifecycle.LifecycleAction;
import dev.sluice.lifecycle.LifecycleEvent;
import dev.sluice.lifecycle.LifecycleEvent.DeadlinePassed;
import dev.sluice.lifecycle.LifecycleEvent.PrepareFailed;
import dev.sluice.lifecycle.LifecycleEvent.Prepared;
import dev.sluice.lifecycle.LifecycleEvent.Quiesced;
import dev.sluice.lifecycle.LifecycleEvent.RetryDue;
import dev.sluice.lifecycle.LifecycleSnapshot;
import dev.sluice.lifecycle.VirtualClusterState;
import dev.sluice.simulation.SeededRandom;
import dev.sluice.simulation.VirtualTime;
import java.time.Instant;
import java.util.List;

/**
 * A simulated runtime for one virtual cluster. Setups take time, fail and may complete after being
 * aborted, and timers are not cancelled.
 */
final class SimVirtualCluster {

  private final LifecycleSimulation world;
  private final VirtualTime time;
  private final SeededRandom chance;
  private final ResourceTracker holdings = new ResourceTracker();
  private final SimConnections connections;
  private final Witness witness;
  private LifecycleSnapshot life;

  SimVirtualCluster(LifecycleSimulation world, LifecycleSnapshot.Lived begun) {
    this.world = world;
    time = world.time();
    chance = world.chance();
    connections = new SimConnections(time, chance);
    witness = new Witness(world.maxRetries());
    life = begun.life();
    obey(begun.step().actions());
  }

  LifecycleSnapshot life() {
    return life;
  }

  VirtualClusterState state() {
    return life.state();
  }

  Witness witness() {
    return witness;
  }

  ResourceTracker holdings() {
    return holdings;
  }

  /** Applies an event, executes its actions and checks the invariants. */
  void tell(LifecycleEvent event) {
    var before = life.state();
    var step = world.decisions().on(life.name(), before, event);
    world.trace().note(time.now() + " " + life.name() + " " + event + " -> " + step);
    life = life.after(step, event, time.now());
    witness.saw(before, event, step);
    obey(step.actions());
    check();
    world.told(this, step);
  }

  void check() {
    witness.looked(life.state(), time.now());
    switch (life.state()) {
      case VirtualClusterState.Failed _, VirtualClusterState.Stopped _ ->
          Invariant.FAILED_HOLDS_NOTHING.require(
              holdings.isEmpty() && connections.total() == 0,
              () -> life.state() + " holds generations " + holdings + ", " + connections);
      case VirtualClusterState.Serving serving -> checkServing(serving);
      case VirtualClusterState.Initializing _, VirtualClusterState.Draining _ ->
          Invariant.RELEASED_ONCE.require(
              holdings.count() <= 2, () -> life.state() + " holds generations " + holdings);
    }
  }

  private void checkServing(VirtualClusterState.Serving serving) {
    Invariant.ONLY_PREPARED_ONES_SERVE.require(
        holdings.isComplete(serving.generation()),
        () -> serving + " holds generations " + holdings);
    boolean alone = serving.change() instanceof VirtualClusterState.Change.None;
    Invariant.RELEASED_ONCE.require(
        holdings.count() == (alone ? 1 : 2), () -> serving + " holds generations " + holdings);
  }

  private void obey(List<LifecycleAction> actions) {
    for (var action : actions) {
      obey(action);
    }
  }

  private void obey(LifecycleAction action) {
    switch (action) {
      case LifecycleAction.PrepareGeneration(int generation, int attempt) -> {
        var held = holdings.begin(generation, attempt);
        time.after(chance.millis(1, 400), () -> acquire(generation, held));
      }
      case LifecycleAction.InstallGeneration(int generation) -> install(generation);
      case LifecycleAction.RestoreGeneration(int generation) -> install(generation);
      case LifecycleAction.AdmitClients(int generation) -> admit(generation);
      case LifecycleAction.TakeOver over -> {
        admit(over.to());
        connections.move(over.from(), over.to(), () -> tell(new Quiesced(over.from())));
        startTimer(over.deadline());
      }
      case LifecycleAction.Quiesce(int generation, _, Instant deadline) -> {
        connections.quiesce(() -> tell(new Quiesced(generation)));
        startTimer(deadline);
      }
      case LifecycleAction.ChangePurpose _ -> {}
      case LifecycleAction.TightenDeadline(Instant deadline) -> startTimer(deadline);
      case LifecycleAction.CutConnections(int generation) -> connections.cut(generation);
      case LifecycleAction.AbandonSetUp(int generation) -> holdings.release(generation);
      case LifecycleAction.ReleaseGeneration(int generation) -> {
        Invariant.FAILED_HOLDS_NOTHING.require(
            connections.of(generation) == 0,
            () -> "generation " + generation + " is released under its connections");
        holdings.release(generation);
      }
      case LifecycleAction.ReleaseEverything _ -> holdings.releaseAll();
      case LifecycleAction.ScheduleRetry(Instant at) -> time.at(at, () -> tell(new RetryDue(at)));
      case LifecycleAction.CancelRetry _ -> {} // Stale timers must be harmless.
    }
  }

  /** Acquires the next resource. An aborted setup may still report completion. */
  private void acquire(int generation, ResourceTracker.Held held) {
    if (held.isReleased()) {
      if (chance.onceIn(2)) {
        tell(new Prepared(generation, held.attempt()));
      }
      return;
    }
    if (world.fails()) {
      tell(failed(generation, held.attempt(), "port-busy"));
      return;
    }
    held.acquire();
    if (held.isComplete()) {
      tell(new Prepared(generation, held.attempt()));
      return;
    }
    time.after(chance.millis(1, 400), () -> acquire(generation, held));
  }

  private void install(int generation) {
    Invariant.ONLY_PREPARED_ONES_SERVE.require(
        holdings.isComplete(generation),
        () -> "generation " + generation + " is not there to install");
    boolean fails = world.fails();
    time.after(
        chance.millis(1, 300),
        () -> tell(fails ? failed(generation, 1, "filter-start") : new Prepared(generation, 1)));
  }

  private void admit(int generation) {
    world.admitted();
    Invariant.ONLY_PREPARED_ONES_SERVE.require(
        holdings.isComplete(generation), () -> "generation " + generation + " admits clients");
    connections.admit(generation);
  }

  private void startTimer(Instant deadline) {
    time.at(deadline, () -> tell(new DeadlinePassed(deadline)));
  }

  private PrepareFailed failed(int generation, int attempt, String code) {
    var failure = new InitializationFailure(time.now(), generation, attempt, code, "Simulated.");
    return new PrepareFailed(failure, world.recoveryAfter(attempt));
  }
}
