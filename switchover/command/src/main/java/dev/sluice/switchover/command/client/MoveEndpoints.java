package dev.sluice.switchover.command.client;

import dev.sluice.switchover.protocol.FenceLog;
import dev.sluice.switchover.protocol.map.CommittedMap;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * The Kafka clusters, the proxy instances, the mirror and the files that the commands of one
 * virtual cluster work with.
 *
 * @param excluded the topics that stay on the source
 * @param progress receives the current activity, often and on any thread
 */
public record MoveEndpoints(
    String virtualCluster,
    TopicPatterns excluded,
    KafkaCluster source,
    KafkaCluster target,
    List<ProxyInstance> instances,
    ConnectMirror mirror,
    MoveFiles files,
    Consumer<String> progress) {

  /** Thrown if an instance's {@code targetCluster} already names the target and the move's map. */
  public static final class FinishedException extends IOException {
    private static final long serialVersionUID = 1L;

    public FinishedException(String virtualCluster) {
      super(
          "Virtual cluster %s has finished its move to the target. For another move, make that cluster the source in the command's configuration file."
              .formatted(virtualCluster));
    }
  }

  /** Runs a task for every instance at once. */
  public <T> List<T> onInstances(Function<ProxyInstance, Tasks.Task<T>> task)
      throws IOException, InterruptedException {
    return Tasks.all(instances.stream().map(task).toList());
  }

  /** Identifies the move from the configuration of the first instance that responds. */
  public MoveScope scope() throws IOException, InterruptedException {
    var failures = new ArrayList<IOException>();
    for (var instance : instances) {
      ProxyInstance.Identity identity;
      try {
        identity = instance.identify();
      } catch (IOException e) {
        failures.add(e);
        continue;
      }
      if (!identity.map().isEmpty() && servesTarget(instance, identity)) {
        throw new FinishedException(virtualCluster);
      }
      return new MoveScope(identity.prefix(), identity.map(), excluded);
    }
    throw failures.getFirst();
  }

  private boolean servesTarget(ProxyInstance instance, ProxyInstance.Identity identity)
      throws InterruptedException {
    try {
      var served =
          instance
              .readMap()
              .map(CommittedMap::clientMap)
              .filter(map -> map.id().equals(identity.map()))
              .map(map -> map.map().targetClusterId());
      // Ask the source first, because an abort must not wait for a target that is down.
      return served.isPresent()
          && !(identity.hasSwitchover() && served.get().equals(source.topology().clusterId()))
          && served.get().equals(target.topology().clusterId());
    } catch (IOException _) {
      return false;
    }
  }

  /** Like {@link #scope}, but reads the source's fence log if no instance responds. */
  public MoveScope recallScope() throws IOException, InterruptedException {
    try {
      return scope();
    } catch (FinishedException e) {
      throw e;
    } catch (IOException failure) {
      var fenceLog = ControlTopic.fenceLog(source, "");
      try {
        var _ = fenceLog.read();
      } catch (IOException e) {
        failure.addSuppressed(e);
      }
      var scopes =
          fenceLog.tenants().entrySet().stream()
              .filter(tenant -> tenant.getValue().virtualClusters().contains(virtualCluster))
              .map(tenant -> new MoveScope(tenant.getKey(), tenant.getValue().map(), excluded))
              .toList();
      if (scopes.size() != 1) {
        throw failure;
      }
      return scopes.getFirst();
    }
  }

  /**
   * Creates the fence log's topic if necessary, records the virtual cluster and its map unless the
   * log already names the virtual cluster, and returns the log's state.
   */
  public FenceLog prepareFenceLog(ControlTopic<FenceLog> topic, String map)
      throws IOException, InterruptedException {
    var log = topic.create();
    return log.virtualClusters().contains(virtualCluster)
        ? log
        : topic.append(FenceLog.prepared(virtualCluster, map));
  }

  /**
   * Records in the target's fence log that the topics there are this move's copies.
   *
   * @param known the target's fence log when it was checked. The record has no effect if the log
   *     has changed since.
   */
  public void announceMove(MoveScope scope, FenceLog known)
      throws IOException, InterruptedException {
    var topic = ControlTopic.fenceLog(target, scope.prefix());
    var _ = known.isReceiving() ? topic.read() : topic.create();
    if (!topic
        .append(known.incoming(virtualCluster, scope.controlTopic()))
        .isReceiving(scope.controlTopic())) {
      throw new IOException("Another command has changed the target's fence log. Try again.");
    }
  }
}
