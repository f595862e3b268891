package dev.sluice.proxy;

import dev.sluice.lifecycle.LifecycleEvent;
import dev.sluice.lifecycle.LifecycleSnapshot;
import dev.sluice.lifecycle.TransitionResult;
import dev.sluice.lifecycle.VirtualClusterState.Change;
import dev.sluice.lifecycle.VirtualClusterState.Fallback;
import dev.sluice.lifecycle.VirtualClusterState.Serving;
import dev.sluice.lifecycle.VirtualClusterState.Way;
import java.time.Clock;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Restarts a virtual cluster by switching to a new generation with the same configuration. */
final class RestartOperation {

  private final VirtualCluster host;
  private final RestartMode clients;
  private final Clock clock;

  RestartOperation(VirtualCluster host, RestartMode clients, Clock clock) {
    this.host = host;
    this.clients = clients;
    this.clock = clock;
  }

  /**
   * Starts the restart. Must be called on the control thread.
   *
   * @return the result of the switch, a rejection, or the result of the failed preparation
   */
  CompletionStage<TransitionResult> begin() {
    var state = host.state();
    if (!(state instanceof Serving)) {
      return CompletableFuture.completedFuture(
          CommandRejections.of(
              state, "It is " + state.kind().label() + ": only what serves is restarted."));
    }
    var accepted = host.accept(host.spec());
    if (accepted.step() instanceof TransitionResult.Refused) {
      return CompletableFuture.completedFuture(accepted.step());
    }
    int next = accepted.generation();
    return host.until(life -> !hasChange(life, new Change.Preparing(next)))
        .thenApply(life -> takeOver(life, next));
  }

  private TransitionResult takeOver(LifecycleSnapshot life, int next) {
    if (!hasChange(life, new Change.Ready(next))) {
      return new TransitionResult.Noted(life.state(), List.of(), life.reason());
    }
    host.generations().get(next).makes(UpstreamReconnectPolicy.ANEW);
    var way =
        switch (clients) {
          case KEPT -> Way.IN_PLACE;
          case CLOSED -> Way.HANDOVER;
        };
    var deadline = clock.instant().plus(host.spec().drainTimeout());
    return host.tell(new LifecycleEvent.SwitchAsked(next, way, Fallback.ROLL_BACK, deadline));
  }

  private static boolean hasChange(LifecycleSnapshot life, Change change) {
    return life.state() instanceof Serving serving && serving.change().equals(change);
  }
}
