package dev.sluice.switchover;

import dev.sluice.filters.switchover.SwitchoverMap;
import dev.sluice.lifecycle.switchover.Markers;
import java.io.IOException;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * What a switchover acts on.
 *
 * @param progress receives the current activity, often and on any thread
 */
public record SwitchoverParties(
    KafkaCluster source,
    KafkaCluster target,
    List<ProxyInstance> instances,
    Mirror mirror,
    Consumer<String> progress) {

  /** Runs a task for every instance at once. */
  <T> List<T> onInstances(Function<ProxyInstance, Tasks.Task<T>> task)
      throws IOException, InterruptedException {
    return Tasks.all(instances.stream().map(task).toList());
  }

  MarkerTopics markersOf(SwitchoverMap map) {
    return new MarkerTopics(target, new Markers(map.switchoverId(), map.hash()));
  }
}
