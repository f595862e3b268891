package dev.sluice.simulation.reload;

import dev.sluice.lifecycle.VirtualClusterState.SwitchMode;
import dev.sluice.lifecycle.listener.ListenerKey;
import dev.sluice.lifecycle.listener.ListenerSet;
import dev.sluice.lifecycle.reload.BindAddress;
import dev.sluice.lifecycle.reload.ClusterChange;
import dev.sluice.lifecycle.reload.ClusterChange.Added;
import dev.sluice.lifecycle.reload.ClusterChange.Changed;
import dev.sluice.lifecycle.reload.ClusterChange.Retried;
import dev.sluice.lifecycle.reload.ClusterChange.Unchanged;
import dev.sluice.lifecycle.reload.ConfigFingerprint;
import dev.sluice.lifecycle.reload.ConfigSection;
import dev.sluice.lifecycle.reload.ReloadAction;
import dev.sluice.lifecycle.reload.ReloadEvent;
import dev.sluice.lifecycle.reload.ReloadPlan;
import dev.sluice.lifecycle.reload.ReloadQueue;
import dev.sluice.lifecycle.reload.ReloadState;
import dev.sluice.lifecycle.reload.ReloadState.CommitState;
import dev.sluice.lifecycle.reload.ReloadTransition;
import dev.sluice.lifecycle.reload.RunningCluster;
import dev.sluice.lifecycle.reload.SwitchDecision;
import dev.sluice.simulation.Mutant;
import java.time.Instant;
import java.util.Collection;
import java.util.EnumSet;
import java.util.List;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeSet;
import java.util.function.UnaryOperator;

/** Deliberately faulty implementations that the simulation must detect. */
final class ReloadMutants {

  private ReloadMutants() {}

  static List<Mutant<ReloadUnderTest>> all() {
    return List.of(
        new Mutant<>(
            "every cluster is changed",
            ReloadInvariant.NO_ACTION_ON_UNCHANGED_CLUSTER,
            new MutatesChanges(
                change ->
                    change instanceof Unchanged(var name)
                        ? new Changed(name, EnumSet.of(ConfigSection.LIMITS), true, new TreeSet<>())
                        : change)),
        new Mutant<>(
            "a failed cluster is not retried",
            ReloadInvariant.EVENTUALLY_CONVERGES,
            new MutatesChanges(
                change -> change instanceof Retried(var name, _) ? new Unchanged(name) : change)),
        new Mutant<>(
            "port dependencies are ignored",
            ReloadInvariant.PORTS_RELEASED_BEFORE_REUSE,
            new MutatesChanges(ReloadMutants::withoutDependencies)),
        new Mutant<>(
            "port dependencies on changed clusters are ignored",
            ReloadInvariant.PORTS_RELEASED_BEFORE_REUSE,
            new WaitsOnlyForRemovals()),
        new Mutant<>(
            "another Kafka cluster is switched to in place",
            ReloadInvariant.SINGLE_UPSTREAM_CLUSTER,
            new ForcesSwitchMode(SwitchMode.IN_PLACE)),
        new Mutant<>(
            "an address is changed in place",
            ReloadInvariant.IN_PLACE_KEEPS_ADDRESS,
            new ForcesSwitchMode(SwitchMode.IN_PLACE)),
        new Mutant<>(
            "an atomic reload does not wait",
            ReloadInvariant.ATOMIC_IS_ALL_OR_NONE,
            new CommitsEarly()),
        new Mutant<>(
            "a prepared generation is never activated",
            ReloadInvariant.EVENTUALLY_CONVERGES,
            new DropsAction(ReloadAction.Switch.class)),
        new Mutant<>(
            "an abandoned generation is not canceled",
            ReloadInvariant.RUNNING_CONFIG_MATCHES_OUTCOME,
            new DropsAction(ReloadAction.Cancel.class)),
        new Mutant<>(
            "prepared is treated as activated",
            ReloadInvariant.RUNNING_CONFIG_MATCHES_OUTCOME,
            new TreatsPreparedAsActivated()),
        new Mutant<>(
            "a retired listener closes immediately",
            ReloadInvariant.ADVERTISED_LISTENERS_LINGER,
            new NeverLingers()),
        new Mutant<>(
            "a retired listener never yields its port",
            ReloadInvariant.LINGERING_LISTENERS_YIELD,
            new NeverYieldsListeners()),
        new Mutant<>(
            "a retired listener never closes",
            ReloadInvariant.LINGERING_LISTENERS_EXPIRE,
            new LingersForever()),
        new Mutant<>(
            "retries are not deferred",
            ReloadInvariant.NO_RETRY_DURING_RELOAD,
            new NeverDefersRetry()),
        new Mutant<>(
            "a deferred retry is dropped",
            ReloadInvariant.NO_RETRY_IS_LOST,
            new DropsAction(ReloadAction.AllowRetry.class)),
        new Mutant<>(
            "reloads overlap", ReloadInvariant.NO_CONCURRENT_RELOADS, new OverlapsReloads()),
        new Mutant<>(
            "the oldest queued reload runs", ReloadInvariant.LATEST_RELOAD_RUNS, new KeepsOldest()),
        new Mutant<>(
            "a queued reload is dropped",
            ReloadInvariant.COMPLETED_ONCE,
            new DropsWaitingReload()));
  }

  private static ClusterChange withoutDependencies(ClusterChange change) {
    return switch (change) {
      case Added(var name, _, var from) -> new Added(name, new TreeSet<>(), from);
      case Changed(var name, var changedSections, var serving, _) ->
          new Changed(name, changedSections, serving, new TreeSet<>());
      case Retried(var name, _) -> new Retried(name, new TreeSet<>());
      default -> change;
    };
  }

  private record MutatesChanges(UnaryOperator<ClusterChange> mutation) implements ReloadUnderTest {
    @Override
    public ReloadPlan plan(
        Collection<RunningCluster> clusters, SortedMap<String, ConfigFingerprint> desired) {
      var original = ReloadUnderTest.super.plan(clusters, desired);
      return new ReloadPlan(
          original.changes().stream().map(mutation).toList(),
          original.warnings(),
          original.rejectionReason());
    }
  }

  private static final class WaitsOnlyForRemovals implements ReloadUnderTest {
    @Override
    public ReloadPlan plan(
        Collection<RunningCluster> clusters, SortedMap<String, ConfigFingerprint> desired) {
      var original = ReloadUnderTest.super.plan(clusters, desired);
      var changes =
          original.changes().stream()
              .map(
                  change ->
                      desired.keySet().containsAll(change.dependencies())
                          ? withoutDependencies(change)
                          : change)
              .toList();
      return new ReloadPlan(changes, original.warnings(), original.rejectionReason());
    }
  }

  private record ForcesSwitchMode(SwitchMode mode) implements ReloadUnderTest {
    @Override
    public ReloadTransition handle(ReloadState state, ReloadEvent event) {
      var original = ReloadUnderTest.super.handle(state, event);
      return new ReloadTransition(
          original.state(), original.actions().stream().map(this::overrideMode).toList());
    }

    private ReloadAction overrideMode(ReloadAction action) {
      return action instanceof ReloadAction.Switch(var name, var decision, var fallback)
          ? new ReloadAction.Switch(
              name,
              new SwitchDecision(mode, decision.reason(), decision.changedSections()),
              fallback)
          : action;
    }
  }

  private record DropsAction(Class<? extends ReloadAction> actionType) implements ReloadUnderTest {
    @Override
    public ReloadTransition handle(ReloadState state, ReloadEvent event) {
      var original = ReloadUnderTest.super.handle(state, event);
      return new ReloadTransition(
          original.state(),
          original.actions().stream().filter(action -> !actionType.isInstance(action)).toList());
    }
  }

  private static final class CommitsEarly implements ReloadUnderTest {
    @Override
    public ReloadTransition handle(ReloadState state, ReloadEvent event) {
      return ReloadUnderTest.super.handle(
          new ReloadState(
              state.policy(),
              CommitState.COMMITTED,
              state.clusterStates(),
              state.deferredRetries()),
          event);
    }
  }

  private static final class TreatsPreparedAsActivated implements ReloadUnderTest {
    @Override
    public ReloadTransition handle(ReloadState state, ReloadEvent event) {
      return ReloadUnderTest.super.handle(
          state,
          event instanceof ReloadEvent.Prepared(var name, _)
              ? new ReloadEvent.Activated(name)
              : event);
    }
  }

  private static final class NeverDefersRetry implements ReloadUnderTest {
    @Override
    public ReloadTransition handle(ReloadState state, ReloadEvent event) {
      return event instanceof ReloadEvent.RetryDue(var name, var dueAt)
          ? new ReloadTransition(state, List.of(new ReloadAction.AllowRetry(name, dueAt)))
          : ReloadUnderTest.super.handle(state, event);
    }
  }

  private static final class OverlapsReloads implements ReloadUnderTest {
    @Override
    public ReloadQueue.Update submit(ReloadQueue queue, long reloadId) {
      return ReloadUnderTest.super.submit(ReloadQueue.EMPTY, reloadId);
    }
  }

  private static final class KeepsOldest implements ReloadUnderTest {
    @Override
    public ReloadQueue.Update submit(ReloadQueue queue, long reloadId) {
      return queue.waiting().isEmpty()
          ? ReloadUnderTest.super.submit(queue, reloadId)
          : new ReloadQueue.Update(queue, OptionalLong.empty(), OptionalLong.of(reloadId));
    }
  }

  private static final class DropsWaitingReload implements ReloadUnderTest {
    @Override
    public ReloadQueue.Update complete(ReloadQueue queue) {
      return ReloadUnderTest.super.complete(new ReloadQueue(queue.running(), OptionalLong.empty()));
    }
  }

  private static final class NeverLingers implements ReloadUnderTest {
    @Override
    public ListenerSet.Update release(
        ListenerSet listeners, Collection<ListenerKey> keys, Instant now) {
      return listeners.suspend().release(keys, now);
    }
  }

  private static final class NeverYieldsListeners implements ReloadUnderTest {
    @Override
    public ListenerSet.Update yieldToOtherCluster(
        ListenerSet listeners, Collection<BindAddress> bindAddresses, Instant now) {
      return listeners.expire(now);
    }
  }

  private static final class LingersForever implements ReloadUnderTest {
    @Override
    public ListenerSet.Update expire(ListenerSet listeners, Instant now) {
      return listeners.expire(now.minusMillis(1));
    }
  }
}
