package dev.sluice.simulation.reload;

import dev.sluice.lifecycle.InitializationFailure;
import dev.sluice.lifecycle.LifecycleAction;
import dev.sluice.lifecycle.LifecycleEvent;
import dev.sluice.lifecycle.TransitionResult;
import dev.sluice.lifecycle.VirtualClusterLifecycle;
import dev.sluice.lifecycle.VirtualClusterState;
import dev.sluice.lifecycle.VirtualClusterState.Serving;
import dev.sluice.lifecycle.VirtualClusterState.SwitchMode;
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
  private final SeededRandom random;
  private final SortedMap<Integer, ConfigFingerprint> fingerprints = new TreeMap<>();

  /** Generations that hold or are acquiring resources. */
  private final SortedSet<Integer> allocated = new TreeSet<>();

  private final SimListeners listeners;
  private VirtualClusterLifecycle snapshot;

  SimReloadCluster(
      SimReloadProxy proxy, VirtualClusterLifecycle.Update initial, ConfigFingerprint fingerprint) {
    this.proxy = proxy;
    time = proxy.time();
    random = proxy.random();
    snapshot = initial.snapshot();
    listeners = new SimListeners(snapshot.name(), time, proxy.logic());
    fingerprints.put(1, fingerprint);
    initial.result().actions().forEach(this::execute);
  }

  VirtualClusterLifecycle snapshot() {
    return snapshot;
  }

  RunningCluster toRunningCluster() {
    return new RunningCluster(
        snapshot.name(), snapshot.state(), fingerprint(snapshot.generation()));
  }

  Optional<ConfigFingerprint> servingConfig() {
    return snapshot.state() instanceof Serving serving
        ? Optional.of(fingerprint(serving.generation()))
        : Optional.empty();
  }

  boolean ownsAnyOf(Collection<BindAddress> bindAddresses) {
    return allocated.stream()
        .anyMatch(
            generation ->
                fingerprint(generation).bindAddresses().stream().anyMatch(bindAddresses::contains));
  }

  boolean isFullyReleased() {
    return allocated.isEmpty() && listeners.allClosed();
  }

  SimListeners listeners() {
    return listeners;
  }

  /**
   * Assigns the next generation number to a configuration and returns the event that submits it.
   */
  LifecycleEvent acceptConfig(ConfigFingerprint desired) {
    int generation = snapshot.nextGeneration();
    fingerprints.put(generation, desired);
    return new LifecycleEvent.ConfigurationAccepted(generation);
  }

  TransitionResult handle(LifecycleEvent event) {
    var before = snapshot.state();
    var update = snapshot.handle(event, time.now());
    snapshot = update.snapshot();
    proxy.onTransition(snapshot.name(), before, update.result(), event);
    update.result().actions().forEach(this::execute);
    check();
    return update.result();
  }

  private void check() {
    boolean inactive =
        snapshot.state() instanceof VirtualClusterState.Failed
            || snapshot.state() instanceof VirtualClusterState.Stopped;
    ReloadInvariant.RELEASED_ONCE.require(
        !inactive || isFullyReleased(),
        () -> snapshot.name() + " " + snapshot.state() + " holds " + allocated + " or listeners");
  }

  private void execute(LifecycleAction action) {
    switch (action) {
      case LifecycleAction.PrepareGeneration(int generation, int attempt) -> {
        allocate(generation);
        time.schedule(random.durationMs(1, 400), () -> completePrepare(generation, attempt));
      }
      case LifecycleAction.InstallGeneration(int generation) ->
          install(generation, proxy.shouldInjectFault(10));
      case LifecycleAction.RestoreGeneration(int generation) ->
          install(generation, proxy.shouldInjectFault(6));
      case LifecycleAction.SwitchGeneration action -> switchGeneration(action);
      case LifecycleAction.Quiesce(int generation, _, Instant deadline) -> {
        listeners.suspend();
        time.schedule(
            random.durationMs(0, 600), () -> handle(new LifecycleEvent.Quiesced(generation)));
        time.scheduleAt(deadline, () -> handle(new LifecycleEvent.DeadlinePassed(deadline)));
      }
      case LifecycleAction.TightenDeadline(Instant deadline) ->
          time.scheduleAt(deadline, () -> handle(new LifecycleEvent.DeadlinePassed(deadline)));
      case LifecycleAction.AbortSetup(int generation) -> release(generation);
      case LifecycleAction.ReleaseGeneration(int generation) -> release(generation);
      case LifecycleAction.ReleaseAll _ -> List.copyOf(allocated).forEach(this::release);
      case LifecycleAction.ScheduleRetry(Instant at) ->
          time.scheduleAt(at, () -> proxy.onRetryDue(this, at));
      case LifecycleAction.AdmitClients(int generation) ->
          listeners.activate(fingerprint(generation));
      case LifecycleAction.ChangePurpose _,
          LifecycleAction.ForceCloseConnections _,
          LifecycleAction.CancelRetry _ -> {}
    }
  }

  private void allocate(int generation) {
    ReloadInvariant.RELEASED_ONCE.require(
        allocated.add(generation), () -> "generation " + generation + " was allocated twice");
  }

  private void release(int generation) {
    ReloadInvariant.RELEASED_ONCE.require(
        allocated.remove(generation),
        () -> "generation " + generation + " is released, but not held");
    listeners.release(generation);
  }

  private void completePrepare(int generation, int attempt) {
    if (!allocated.contains(generation)) {
      return;
    }
    var portOwner = proxy.findPortOwner(fingerprint(generation), snapshot.name());
    if (portOwner.isPresent()) {
      handle(prepareFailed(generation, attempt, portOwner.get() + " holds its port"));
      return;
    }
    proxy.closeConflictingListeners(fingerprint(generation), snapshot.name());
    listeners.retain(generation, fingerprint(generation));
    if (proxy.shouldInjectFault(8)) {
      handle(prepareFailed(generation, attempt, "simulated"));
    } else {
      handle(new LifecycleEvent.Prepared(generation, attempt));
    }
  }

  private void install(int generation, boolean shouldFail) {
    time.schedule(
        random.durationMs(1, 300),
        () ->
            handle(
                shouldFail
                    ? prepareFailed(generation, 1, "simulated")
                    : new LifecycleEvent.Prepared(generation, 1)));
  }

  private void switchGeneration(LifecycleAction.SwitchGeneration action) {
    var from = fingerprint(action.from());
    var to = fingerprint(action.to());
    ReloadInvariant.SINGLE_UPSTREAM_CLUSTER.require(
        ConfigGenerator.kafkaClusterId(from).equals(ConfigGenerator.kafkaClusterId(to)),
        () -> snapshot.name() + " " + action + " from " + from + " to " + to);
    ReloadInvariant.IN_PLACE_KEEPS_ADDRESS.require(
        action.mode() == SwitchMode.HANDOVER
            || !from.differences(to).contains(ConfigSection.GATEWAYS),
        () -> snapshot.name() + " " + action + " from " + from + " to " + to);
    listeners.activate(to);
    if (!random.oneIn(8)) {
      time.schedule(
          random.durationMs(0, 600), () -> handle(new LifecycleEvent.Quiesced(action.from())));
    }
    time.scheduleAt(
        action.deadline(), () -> handle(new LifecycleEvent.DeadlinePassed(action.deadline())));
  }

  private LifecycleEvent prepareFailed(int generation, int attempt, String cause) {
    var failure = new InitializationFailure(time.now(), generation, attempt, "simulated", cause);
    return new LifecycleEvent.PrepareFailed(failure, proxy.decideRetry(attempt));
  }

  private ConfigFingerprint fingerprint(int generation) {
    return Objects.requireNonNull(fingerprints.get(generation));
  }
}
