package dev.sluice.app.proxy.api;

import dev.sluice.app.http.EventBroadcaster;
import dev.sluice.app.proxy.reload.ReloadListener;
import dev.sluice.app.proxy.reload.ReloadResult;
import dev.sluice.lifecycle.LifecycleSnapshot;
import dev.sluice.lifecycle.TransitionResult;
import dev.sluice.proxy.cluster.LifecycleListener;

/** Publishes lifecycle transitions and reload results as server-sent events. */
final class ProxyEventPublisher implements LifecycleListener, ReloadListener {

  private final EventBroadcaster events;

  ProxyEventPublisher(EventBroadcaster events) {
    this.events = events;
  }

  @Override
  public void onTransition(
      LifecycleSnapshot before, LifecycleSnapshot after, TransitionResult result) {
    switch (result) {
      case TransitionResult.Transitioned _ ->
          publishTransition("transition", before, after, result);
      case TransitionResult.Updated _ -> publishTransition("update", before, after, result);
      case TransitionResult.Ignored _, TransitionResult.Rejected _ -> {}
    }
  }

  private void publishTransition(
      String type, LifecycleSnapshot before, LifecycleSnapshot after, TransitionResult result) {
    if (!events.hasClients()) {
      return;
    }
    var node = VirtualClusterJson.object();
    node.put("virtualCluster", after.name());
    node.put("from", before.state().kind().label());
    node.put("to", after.state().kind().label());
    node.put("since", VirtualClusterJson.formatTime(after.since()));
    node.put("generation", after.generation());
    node.set("reason", VirtualClusterJson.of(result.reason()));
    events.publish(type, node);
  }

  @Override
  public void onReloadCompleted(ReloadResult result) {
    events.publish("reload", ReloadJson.of(result));
  }
}
