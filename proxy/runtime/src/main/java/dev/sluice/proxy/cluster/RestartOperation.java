package dev.sluice.proxy.cluster;

import dev.sluice.lifecycle.LifecycleEvent;
import dev.sluice.lifecycle.TransitionResult;
import dev.sluice.lifecycle.VirtualClusterLifecycle;
import dev.sluice.lifecycle.VirtualClusterState;
import dev.sluice.lifecycle.VirtualClusterState.Fallback;
import dev.sluice.lifecycle.VirtualClusterState.GenerationChange;
import dev.sluice.lifecycle.VirtualClusterState.Serving;
import java.time.Clock;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Restarts a virtual cluster by switching to a new generation with the same configuration. */
public final class RestartOperation {

  private final VirtualCluster cluster;
  private final RestartMode mode;
  private final Clock clock;

  public RestartOperation(VirtualCluster cluster, RestartMode mode, Clock clock) {
    this.cluster = cluster;
    this.mode = mode;
    this.clock = clock;
  }

  /**
   * Starts the restart. Must be called on the control thread.
   *
   * @return the result of the switch, a rejection, or the result of the failed preparation
   */
  public CompletionStage<TransitionResult> start() {
    var rejection = checkState(cluster.state());
    if (rejection.isPresent()) {
      return CompletableFuture.completedFuture(rejection.get());
    }
    var submission = cluster.submit(cluster.config());
    if (submission.result() instanceof TransitionResult.Rejected) {
      return CompletableFuture.completedFuture(submission.result());
    }
    int nextGeneration = submission.generation();
    return cluster
        .awaitState(
            lifecycle -> !hasChange(lifecycle, new GenerationChange.Preparing(nextGeneration)))
        .thenApply(lifecycle -> switchIfReady(lifecycle, nextGeneration));
  }

  /** Returns the rejection of a restart in the given state, if it is not possible. */
  static Optional<TransitionResult.Rejected> checkState(VirtualClusterState state) {
    if (!(state instanceof Serving)) {
      return Optional.of(
          CommandRejections.invalidState(
              state, "Cannot restart a virtual cluster that " + state.kind().verbPhrase() + "."));
    }
    return state.isReloading()
        ? Optional.of(CommandRejections.reloadInProgress())
        : Optional.empty();
  }

  private TransitionResult switchIfReady(VirtualClusterLifecycle lifecycle, int nextGeneration) {
    if (!hasChange(lifecycle, new GenerationChange.Ready(nextGeneration))) {
      return new TransitionResult.Updated(lifecycle.state(), List.of(), lifecycle.reason());
    }
    cluster.generations().get(nextGeneration).renewBrokerConnections();
    var deadline = clock.instant().plus(cluster.config().drainTimeout());
    return cluster.handle(
        new LifecycleEvent.SwitchRequested(
            nextGeneration, mode.switchMode(), Fallback.ROLL_BACK, deadline, /* restart= */ true));
  }

  private static boolean hasChange(VirtualClusterLifecycle lifecycle, GenerationChange change) {
    return lifecycle.state() instanceof Serving serving && serving.change().equals(change);
  }
}
