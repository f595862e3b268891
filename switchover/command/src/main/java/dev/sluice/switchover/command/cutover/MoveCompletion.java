package dev.sluice.switchover.command.cutover;

import dev.sluice.switchover.command.client.ControlTopic;
import dev.sluice.switchover.command.client.MoveEndpoints;
import dev.sluice.switchover.command.client.MoveScope;
import dev.sluice.switchover.command.client.TopicSettings;
import dev.sluice.switchover.protocol.FenceLog;
import dev.sluice.switchover.protocol.map.ClientMap;
import dev.sluice.switchover.protocol.map.CommittedMap;
import java.io.IOException;

/**
 * Implements {@code finish} after a committed move. Needs neither the source nor the control log.
 */
public final class MoveCompletion {

  private MoveCompletion() {}

  /**
   * Returns the map after checking that every instance serves the target with it, and that the
   * target's fence log names it. The fence log names the map only once the topics have their final
   * settings.
   */
  public static CommittedMap verify(MoveEndpoints endpoints)
      throws IOException, InterruptedException {
    var targetId = endpoints.target().topology().clusterId();
    var maps =
        endpoints.onInstances(
            instance ->
                () ->
                    instance
                        .readMap()
                        .filter(it -> it.clientMap().map().targetClusterId().equals(targetId))
                        .orElseThrow(
                            () ->
                                new IOException(
                                    "Instance %s does not serve the target. Check source and target, and run 'sluice switchover run' until it exits with 0."
                                        .formatted(instance.name()))));
    var committed = maps.getFirst();
    if (maps.stream().anyMatch(other -> !other.clientMap().equals(committed.clientMap()))) {
      throw new IOException(
          "The instances serve different maps. Give them the same configuration.");
    }
    var map = committed.clientMap().map();
    var id = committed.clientMap().id();
    var identity = endpoints.instances().getFirst().identify();
    if (identity.hasSwitchover() && identity.map().equals(id)) {
      throw new MoveEndpoints.FinishedException(endpoints.virtualCluster());
    }
    var topic = ControlTopic.fenceLog(endpoints.target(), map.prefix());
    var log = topic.read();
    if (log.state() == FenceLog.State.EMPTY
        && endpoints.target().settings(map.topics().keySet()).values().stream()
            .noneMatch(TopicSettings::isCopying)) {
      log = endpoints.prepareFenceLog(topic, id);
    }
    if (log.state() != FenceLog.State.OPEN || !log.map().equals(id)) {
      throw new IOException(
          "The move is not complete. Run 'sluice switchover run' until it exits with 0.");
    }
    return committed;
  }

  /** Deletes the connector if it belongs to this move, and returns whether it was deleted. */
  public static boolean deleteMirror(MoveEndpoints endpoints, ClientMap clientMap)
      throws IOException, InterruptedException {
    var map = clientMap.map();
    var id =
        new MoveScope(map.prefix(), clientMap.previousId(), endpoints.excluded())
            .mirrorId(map.sourceClusterId(), map.targetClusterId());
    boolean own = endpoints.mirror().status().filter(mirror -> mirror.id().equals(id)).isPresent();
    if (own) {
      endpoints.mirror().delete();
    }
    return own;
  }
}
