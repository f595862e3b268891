package dev.sluice.lifecycle.reload;

import dev.sluice.lifecycle.VirtualClusterState.Fallback;
import dev.sluice.lifecycle.reload.ClusterChange.Added;
import dev.sluice.lifecycle.reload.ClusterChange.Changed;
import dev.sluice.lifecycle.reload.ClusterChange.Removed;
import dev.sluice.lifecycle.reload.ClusterChange.Retried;
import dev.sluice.lifecycle.reload.ClusterChange.Unchanged;
import dev.sluice.lifecycle.reload.ClusterReloadState.AwaitingPorts;
import dev.sluice.lifecycle.reload.ClusterReloadState.Completed;
import dev.sluice.lifecycle.reload.ClusterReloadState.Pending;
import dev.sluice.lifecycle.reload.ClusterReloadState.Preparing;
import dev.sluice.lifecycle.reload.ClusterReloadState.Reverting;
import dev.sluice.lifecycle.reload.ClusterReloadState.Switching;
import dev.sluice.lifecycle.reload.ReloadState.CommitState;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Coordinates one reload, as a pure function of state and event.
 *
 * <p>Clusters progress independently unless one needs ports that another releases, or the mode is
 * {@link ReloadMode#ATOMIC}.
 */
public final class ReloadStateMachine {

  private final List<ReloadAction> actions = new ArrayList<>();
  private ReloadState state;

  private ReloadStateMachine(ReloadState state) {
    this.state = state;
  }

  /** Returns the initial state and the first action for each cluster that can proceed. */
  public static ReloadTransition start(ReloadPlan plan, ReloadPolicy policy) {
    var clusterStates = new TreeMap<String, ClusterReloadState>();
    plan.affected().forEach(change -> clusterStates.put(change.name(), new Pending(change)));
    var commitState =
        policy.mode() == ReloadMode.ATOMIC ? CommitState.PENDING : CommitState.COMMITTED;
    var machine =
        new ReloadStateMachine(
            new ReloadState(policy, commitState, clusterStates, new TreeMap<>()));
    plan.rejectionReason()
        .ifPresentOrElse(machine::rejectAll, () -> plan.affected().forEach(machine::startCluster));
    return machine.advance();
  }

  /** Returns the result of an event. Stale events are ignored. */
  public static ReloadTransition handle(ReloadState state, ReloadEvent event) {
    var machine = new ReloadStateMachine(state);
    switch (event) {
      case ReloadEvent.ShutdownRequested _ -> machine.abortAll();
      case ReloadEvent.RetryDue(var name, var dueAt) -> machine.onRetryDue(name, dueAt);
      case ReloadEvent.ClusterEvent clusterEvent ->
          Optional.ofNullable(state.clusterStates().get(clusterEvent.name()))
              .ifPresent(clusterState -> machine.onClusterEvent(clusterState, clusterEvent));
    }
    return machine.advance();
  }

  private ReloadTransition advance() {
    maybeCommit();
    unblockPending();
    return new ReloadTransition(state, actions);
  }

  private void rejectAll(String reason) {
    state
        .clusterStates()
        .values()
        .forEach(
            clusterState -> complete(clusterState.change(), new ClusterOutcome.Rejected(reason)));
  }

  private void startCluster(ClusterChange change) {
    switch (change) {
      case Changed _, Added _, Retried _ -> {
        if (change.dependencies().isEmpty()) {
          prepareOrRetry(change);
        }
      }
      case Removed _ -> {
        if (state.commitState() == CommitState.COMMITTED) {
          remove(change);
        }
      }
      case Unchanged _ -> {}
    }
  }

  /**
   * Defers the retry of an affected cluster, whose ports may still be in use and whose
   * configuration may change.
   */
  private void onRetryDue(String name, Instant dueAt) {
    if (state.isInProgress(name)) {
      var deferredRetries = new TreeMap<>(state.deferredRetries());
      deferredRetries.put(name, dueAt);
      state = state.with(deferredRetries);
    } else {
      actions.add(new ReloadAction.AllowRetry(name, dueAt));
    }
  }

  private void prepareOrRetry(ClusterChange change) {
    if (change instanceof Retried) {
      update(new Switching(change, Optional.empty()));
      actions.add(new ReloadAction.Retry(change.name()));
    } else {
      prepare(change);
    }
  }

  private void prepare(ClusterChange change) {
    update(new Preparing(change));
    actions.add(
        change instanceof Added
            ? new ReloadAction.Start(change.name())
            : new ReloadAction.Prepare(change.name()));
  }

  private void remove(ClusterChange change) {
    update(new Switching(change, Optional.empty()));
    actions.add(new ReloadAction.Remove(change.name()));
  }

  private void onClusterEvent(ClusterReloadState clusterState, ReloadEvent.ClusterEvent event) {
    switch (clusterState) {
      case AwaitingPorts(var change) -> {
        if (event instanceof ReloadEvent.PortsReleased) {
          prepareOrRetry(change);
        }
      }
      case Preparing(var change) -> whilePreparing(change, event);
      case Switching switching -> whileSwitching(switching, event);
      case Reverting(var change, var outcome) -> {
        if (event instanceof ReloadEvent.Stopped) {
          complete(change, outcome);
        }
      }
      case ClusterReloadState.Prepared(var change, _) -> {
        if (event instanceof ReloadEvent.Stopped) {
          complete(change, new ClusterOutcome.Aborted());
        }
      }
      case Pending _, Completed _ -> {}
    }
  }

  private void whilePreparing(ClusterChange change, ReloadEvent.ClusterEvent event) {
    switch (event) {
      case ReloadEvent.Prepared(_, var upstream) -> onPrepared(change, Optional.of(upstream));
      case ReloadEvent.BarrierReached _ -> onPrepared(change, Optional.empty());
      case ReloadEvent.Activated _ -> complete(change, new ClusterOutcome.Started());
      case ReloadEvent.PrepareFailed(_, var cause) ->
          fail(change, new ClusterOutcome.KeptOldConfig(cause));
      case ReloadEvent.Failed(_, var cause) -> onInitializationFailed(change, cause);
      case ReloadEvent.Rejected(_, var reason) -> fail(change, new ClusterOutcome.Rejected(reason));
      case ReloadEvent.Stopped _ -> fail(change, new ClusterOutcome.Aborted());
      case ReloadEvent.RolledBack _, ReloadEvent.PortsReleased _ -> {}
    }
  }

  private void onPrepared(ClusterChange change, Optional<UpstreamClusterMatch> upstream) {
    update(new ClusterReloadState.Prepared(change, upstream));
    if (state.commitState() == CommitState.COMMITTED) {
      activate(change, upstream);
    }
  }

  /**
   * Rolls back an added cluster by removing it. If it is kept instead, its barrier is opened so
   * that a later retry can serve.
   */
  private void onInitializationFailed(ClusterChange change, String cause) {
    boolean shouldRevert =
        state.policy().onFailure() == Fallback.ROLL_BACK
            || state.commitState() == CommitState.PENDING;
    if (change instanceof Added && shouldRevert) {
      revertAdd(change, new ClusterOutcome.AddFailed(cause));
      maybeAbortCommit(change.name());
      return;
    }
    if (change instanceof Added) {
      actions.add(new ReloadAction.Admit(change.name()));
    }
    fail(change, new ClusterOutcome.Failed(cause));
  }

  private void whileSwitching(Switching switching, ReloadEvent.ClusterEvent event) {
    var change = switching.change();
    switch (event) {
      case ReloadEvent.Activated _ ->
          complete(
              change,
              switching
                  .decision()
                  .<ClusterOutcome>map(ClusterOutcome.Switched::new)
                  .orElseGet(ClusterOutcome.Started::new));
      case ReloadEvent.RolledBack(_, var cause) ->
          switching
              .decision()
              .ifPresent(
                  decision -> complete(change, new ClusterOutcome.RolledBack(decision, cause)));
      case ReloadEvent.Failed(_, var cause) -> complete(change, new ClusterOutcome.Failed(cause));
      case ReloadEvent.Rejected(_, var reason) ->
          complete(change, new ClusterOutcome.Rejected(reason));
      case ReloadEvent.Stopped _ ->
          complete(
              change,
              change instanceof Removed
                  ? new ClusterOutcome.Removed()
                  : new ClusterOutcome.Aborted());
      case ReloadEvent.Prepared _,
          ReloadEvent.BarrierReached _,
          ReloadEvent.PrepareFailed _,
          ReloadEvent.PortsReleased _ -> {}
    }
  }

  /**
   * Switches or admits a prepared cluster. The event decides which, not the plan, because the
   * cluster may have started serving while it waited for ports.
   */
  private void activate(ClusterChange change, Optional<UpstreamClusterMatch> upstream) {
    if (change instanceof Changed changed && upstream.isPresent()) {
      var decision =
          SwitchDecision.of(changed.changedSections(), upstream.get(), state.policy().strategy());
      update(new Switching(change, Optional.of(decision)));
      actions.add(new ReloadAction.Switch(change.name(), decision, state.policy().onFailure()));
    } else {
      update(new Switching(change, Optional.empty()));
      actions.add(new ReloadAction.Admit(change.name()));
    }
  }

  private void fail(ClusterChange change, ClusterOutcome outcome) {
    complete(change, outcome);
    maybeAbortCommit(change.name());
  }

  /** Aborts an uncommitted atomic reload and cancels its prepared generations. */
  private void maybeAbortCommit(String name) {
    if (state.commitState() != CommitState.PENDING) {
      return;
    }
    state = state.with(CommitState.ABORTED);
    var cancelled = new ClusterOutcome.Cancelled(name);
    for (var clusterState : state.clusterStates().values()) {
      switch (clusterState) {
        case Pending(var change) -> complete(change, cancelled);
        case AwaitingPorts(var change) -> complete(change, cancelled);
        case Preparing(var change) -> cancel(change, cancelled);
        case ClusterReloadState.Prepared(var change, _) -> cancel(change, cancelled);
        case Switching _, Reverting _, Completed _ -> {}
      }
    }
  }

  private void cancel(ClusterChange change, ClusterOutcome outcome) {
    if (change instanceof Added) {
      revertAdd(change, outcome);
    } else if (change instanceof Changed changed && changed.serving()) {
      complete(change, outcome);
      actions.add(new ReloadAction.Cancel(change.name()));
    }
  }

  private void revertAdd(ClusterChange change, ClusterOutcome outcome) {
    update(new Reverting(change, outcome));
    actions.add(new ReloadAction.Remove(change.name()));
  }

  /**
   * Commits once no cluster is preparing. Clusters waiting for ports are prepared after the commit
   * and cannot abort it.
   */
  private void maybeCommit() {
    if (state.commitState() != CommitState.PENDING
        || state.clusterStates().values().stream().anyMatch(Preparing.class::isInstance)) {
      return;
    }
    state = state.with(CommitState.COMMITTED);
    for (var clusterState : state.clusterStates().values()) {
      switch (clusterState) {
        case ClusterReloadState.Prepared(var change, var upstream) -> activate(change, upstream);
        case Pending(Removed change) -> remove(change);
        case Pending _, AwaitingPorts _, Preparing _, Switching _, Reverting _, Completed _ -> {}
      }
    }
  }

  private void unblockPending() {
    if (state.commitState() != CommitState.COMMITTED) {
      return;
    }
    for (var clusterState : state.clusterStates().values()) {
      if (clusterState instanceof Pending(var change)
          && change.dependencies().stream().allMatch(name -> state.outcome(name).isPresent())) {
        update(new AwaitingPorts(change));
        actions.add(new ReloadAction.AwaitPorts(change.name(), change.dependencies()));
      }
    }
  }

  private void abortAll() {
    state = state.with(new TreeMap<String, Instant>());
    for (var clusterState : state.clusterStates().values()) {
      if (!(clusterState instanceof Completed)) {
        complete(clusterState.change(), new ClusterOutcome.Aborted());
      }
    }
  }

  private void complete(ClusterChange change, ClusterOutcome outcome) {
    update(new Completed(change, outcome));
    var deferredRetries = new TreeMap<>(state.deferredRetries());
    var dueAt = deferredRetries.remove(change.name());
    if (dueAt != null) {
      state = state.with(deferredRetries);
      actions.add(new ReloadAction.AllowRetry(change.name(), dueAt));
    }
  }

  private void update(ClusterReloadState clusterState) {
    state = state.with(clusterState);
  }
}
