package dev.sluice.switchover;

import dev.sluice.lifecycle.switchover.ControlRecord;
import dev.sluice.lifecycle.switchover.FenceLog;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * What a switchover acts on.
 *
 * @param progress receives the current activity, often and on any thread
 */
public record SwitchoverParties(
    String virtualCluster,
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

  /** Returns the prefix of the topics that move. The source knows it if no instance responds. */
  String prefix() throws IOException, InterruptedException {
    var failures = new ArrayList<IOException>();
    for (var instance : instances) {
      try {
        return instance.prefix();
      } catch (IOException e) {
        failures.add(e);
      }
    }
    var fenceLog = ControlTopic.onSource(source, "");
    try {
      var _ = fenceLog.read();
    } catch (IOException e) {
      failures.getFirst().addSuppressed(e);
    }
    var prefixes = new HashMap<>(fenceLog.tenants());
    prefixes.values().removeIf(log -> !log.virtualCluster().equals(virtualCluster));
    if (prefixes.size() != 1) {
      throw failures.getFirst();
    }
    return prefixes.keySet().iterator().next();
  }

  /** Creates the source's log unless it is prepared, and returns its state. */
  FenceLog prepareFenceLog(ControlTopic<FenceLog> topic) throws IOException, InterruptedException {
    var log = topic.create();
    return log.virtualCluster().equals(virtualCluster)
        ? log
        : topic.append(ControlRecord.prepared(virtualCluster));
  }
}
