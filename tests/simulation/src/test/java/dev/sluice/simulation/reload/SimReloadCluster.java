package dev.sluice.simulation.reload;

import dev.sluice.lifecycle.InitializationFailure;
import dev.sluice.lifecycle.LifecycleAction;
import dev.sluice.lifecycle.LifecycleEvent;
import dev.sluice.lifecycle.LifecycleSnapshot;
import dev.sluice.lifecycle.TransitionResult;
import dev.sluice.lifecycle.VirtualClusterState;
import dev.sluice.lifecycle.VirtualClusterState.Serving;
import dev.sluice.lifecycle.VirtualClusterState.Way;
import dev.sluice.lifecycle.reload.BindAddress;
import dev.sluice.lifecycle.reload.ConfigFingerprint;
import dev.sluice.lifecycle.reload.ConfigSection;
import dev.sluice.lifecycle.reload.RunningCluster;
import dev.sluice.simulation.SeededRandom;
import dev.sluice.simulation.VirtualTime;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/** A simulated virtual cluster whose generations take time to prepare and may fail. */
final class SimReloadCluster {

  private final SimReloadProxy proxy;
  private final VirtualTime time;
  private final SeededRandom chance;
  private final SortedMap<Integer, ConfigFingerprint> blueprints = new TreeMap<>();

  /** Generations that hold or are acquiring resources. */
  private final SortedSet<Integer> held = new TreeSet<>();

  private final SimListeners doors;
  private LifecycleSnapshot life;

  SimReloadCluster(
      SimReloadProxy proxy, LifecycleSnapshot.Lived begun, ConfigFingerprint blueprint) {
    this.proxy = proxy;
    time = proxy.time();
    chance = proxy.chance();
    life = begun.life();
    doors = new SimListeners(life.name(), time, proxy.decisions());
    blueprints.put(1, blueprint);
    begun.step().actions().forEach(this::obey);
  }

  LifecycleSnapshot life() {
    return life;
  }

  RunningCluster present() {
    return new RunningCluster(life.name(), life.state(), blueprint(life.generation()));
  }

  Optional<ConfigFingerprint> running() {
    return life.state() instanceof Serving serving
        ? Optional.of(blueprint(serving.generation()))
        : Optional.empty();
  }

  boolean holdsAnyOf(Collection<BindAddress> places) {
    return held.stream()
        .anyMatch(each -> blueprint(each).places().stream().anyMatch(places::contains));
  }

  boolean holdsNothing() {
    return held.isEmpty() && doors.areClosed();
  }

  SimListeners doors() {
    return doors;
  }

  /**
   * Assigns the next generation number to a configuration and returns the event that submits it.
   */
  LifecycleEvent numbered(ConfigFingerprint asked) {
    int generation = life.nextGeneration();
    blueprints.put(generation, asked);
    return new LifecycleEvent.ConfigurationAccepted(generation);
  }

  TransitionResult tell(LifecycleEvent event) {
    var before = life.state();
    var lived = life.on(event, time.now());
    life = lived.life();
    proxy.stepped(life.name(), before, lived.step(), event);
    lived.step().actions().forEach(this::obey);
    check();
    return lived.step();
  }

  private void check() {
    boolean nothingWanted =
        life.state() instanceof VirtualClusterState.Failed
            || life.state() instanceof VirtualClusterState.Stopped;
    ReloadInvariant.RELEASED_ONCE.require(
        !nothingWanted || holdsNothing(),
        () -> life.name() + " " + life.state() + " holds " + held + " or doors");
  }

  private void obey(LifecycleAction action) {
    switch (action) {
      case LifecycleAction.PrepareGeneration(int generation, int attempt) -> {
        hold(generation);
        time.after(chance.millis(1, 400), () -> prepared(generation, attempt));
      }
      case LifecycleAction.InstallGeneration(int generation) ->
          install(generation, proxy.fails(10));
      case LifecycleAction.RestoreGeneration(int generation) -> install(generation, proxy.fails(6));
      case LifecycleAction.TakeOver over -> takeOver(over);
      case LifecycleAction.Quiesce(int generation, _, Instant deadline) -> {
        doors.hold();
        time.after(chance.millis(0, 600), () -> tell(new LifecycleEvent.Quiesced(generation)));
        time.at(deadline, () -> tell(new LifecycleEvent.DeadlinePassed(deadline)));
      }
      case LifecycleAction.TightenDeadline(Instant deadline) ->
          time.at(deadline, () -> tell(new LifecycleEvent.DeadlinePassed(deadline)));
      case LifecycleAction.AbandonSetUp(int generation) -> release(generation);
      case LifecycleAction.ReleaseGeneration(int generation) -> release(generation);
      case LifecycleAction.ReleaseEverything _ -> List.copyOf(held).forEach(this::release);
      case LifecycleAction.ScheduleRetry(Instant at) -> time.at(at, () -> proxy.retryDue(this, at));
      case LifecycleAction.AdmitClients(int generation) -> doors.admit(blueprint(generation));
      case LifecycleAction.ChangePurpose _,
          LifecycleAction.CutConnections _,
          LifecycleAction.CancelRetry _ -> {}
    }
  }

  private void hold(int generation) {
    ReloadInvariant.RELEASED_ONCE.require(
        held.add(generation), () -> "generation " + generation + " is set up over itself");
  }

  private void release(int generation) {
    ReloadInvariant.RELEASED_ONCE.require(
        held.remove(generation), () -> "generation " + generation + " is released, but not held");
    doors.forget(generation);
  }

  private void prepared(int generation, int attempt) {
    if (!held.contains(generation)) {
      return;
    }
    var busy = proxy.holderOf(blueprint(generation), life.name());
    if (busy.isPresent()) {
      tell(failed(generation, attempt, busy.get() + " holds its port"));
      return;
    }
    proxy.giveUp(blueprint(generation), life.name());
    doors.name(generation, blueprint(generation));
    if (proxy.fails(8)) {
      tell(failed(generation, attempt, "simulated"));
    } else {
      tell(new LifecycleEvent.Prepared(generation, attempt));
    }
  }

  private void install(int generation, boolean fails) {
    time.after(
        chance.millis(1, 300),
        () ->
            tell(
                fails
                    ? failed(generation, 1, "simulated")
                    : new LifecycleEvent.Prepared(generation, 1)));
  }

  private void takeOver(LifecycleAction.TakeOver over) {
    var from = blueprint(over.from());
    var to = blueprint(over.to());
    ReloadInvariant.NEVER_TWO_KAFKA_CLUSTERS_TOGETHER.require(
        ConfigGenerator.kafkaCluster(from).equals(ConfigGenerator.kafkaCluster(to)),
        () -> life.name() + " " + over + " from " + from + " to " + to);
    ReloadInvariant.IN_PLACE_KEEPS_THE_ADDRESS.require(
        over.way() == Way.HANDOVER || !from.differences(to).contains(ConfigSection.GATEWAYS),
        () -> life.name() + " " + over + " from " + from + " to " + to);
    doors.admit(to);
    if (!chance.onceIn(8)) {
      time.after(chance.millis(0, 600), () -> tell(new LifecycleEvent.Quiesced(over.from())));
    }
    time.at(over.deadline(), () -> tell(new LifecycleEvent.DeadlinePassed(over.deadline())));
  }

  private LifecycleEvent failed(int generation, int attempt, String cause) {
    var failure = new InitializationFailure(time.now(), generation, attempt, "simulated", cause);
    return new LifecycleEvent.PrepareFailed(failure, proxy.recoveryAfter(attempt));
  }

  private ConfigFingerprint blueprint(int generation) {
    return Objects.requireNonNull(blueprints.get(generation));
  }
}
