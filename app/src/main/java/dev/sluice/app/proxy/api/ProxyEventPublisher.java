package dev.sluice.app.proxy.api;

import dev.sluice.app.http.EventBroadcaster;
import dev.sluice.app.proxy.reload.ReloadListener;
import dev.sluice.app.proxy.reload.ReloadResult;
import dev.sluice.lifecycle.TransitionResult;
import dev.sluice.lifecycle.VirtualClusterLifecycle;
import dev.sluice.proxy.cluster.LifecycleListener;
import java.time.Instant;

/** Publishes lifecycle transitions and reload results as server-sent events. */
final class ProxyEventPublisher implements LifecycleListener, ReloadListener {

  record TransitionEvent(
      String virtualCluster,
      String from,
      String to,
      Instant since,
      int generation,
      VirtualClusterJson.Reason reason) {}

  private final EventBroadcaster events;

  ProxyEventPublisher(EventBroadcaster events) {
    this.events = events;
  }

  @Override
  public void onTransition(
      VirtualClusterLifecycle before, VirtualClusterLifecycle after, TransitionResult result) {
    switch (result) {
      case TransitionResult.Transitioned _ ->
          publishTransition("transition", before, after, result);
      case TransitionResult.Updated _ -> publishTransition("update", before, after, result);
      case TransitionResult.Ignored _, TransitionResult.Rejected _ -> {}
    }
  }

  private void publishTransition(
      String type,
      VirtualClusterLifecycle before,
      VirtualClusterLifecycle after,
      TransitionResult result) {
    if (!events.hasClients()) {
      return;
    }
    events.publish(
        type,
        new TransitionEvent(
            after.name(),
            before.state().kind().label(),
            after.state().kind().label(),
            after.since(),
            after.generation(),
            VirtualClusterJson.Reason.of(result.reason())));
  }

  @Override
  public void onReloadCompleted(ReloadResult result) {
    events.publish("reload", ReloadJson.of(result));
  }
}
