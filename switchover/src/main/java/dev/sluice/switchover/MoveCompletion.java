package dev.sluice.switchover;

import dev.sluice.lifecycle.switchover.FenceLog;
import java.io.IOException;

/**
 * What {@code finish} does after a committed move. It needs neither the source nor the control log.
 */
public final class MoveCompletion {

  private MoveCompletion() {}

  /**
   * Returns the map, once it has observed that every instance serves the target with it, and that
   * the target has it on record. That record follows the topics' final settings.
   */
  public static CommittedMap verify(SwitchoverParties parties)
      throws IOException, InterruptedException {
    var targetId = parties.target().topology().clusterId();
    var maps =
        parties.onInstances(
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
    var identity = parties.instances().getFirst().identify();
    if (identity.hasSwitchover() && identity.map().equals(id)) {
      throw new SwitchoverParties.FinishedException(parties.virtualCluster());
    }
    var topic = ControlTopic.fenceLog(parties.target(), map.prefix());
    var log = topic.read();
    if (log.state() == FenceLog.State.EMPTY
        && parties.target().settings(map.topics().keySet()).values().stream()
            .noneMatch(TopicSettings::isCopying)) {
      log = parties.prepareFenceLog(topic, id);
    }
    if (log.state() != FenceLog.State.OPEN || !log.map().equals(id)) {
      throw new IOException(
          "The move is not complete. Run 'sluice switchover run' until it exits with 0.");
    }
    return committed;
  }

  /** Deletes the connector if it is this move's, and returns whether it was. */
  public static boolean deleteMirror(SwitchoverParties parties, ClientMap clientMap)
      throws IOException, InterruptedException {
    var map = clientMap.map();
    var id =
        new MoveScope(map.prefix(), clientMap.previousId(), parties.excluded())
            .mirrorId(map.sourceClusterId(), map.targetClusterId());
    boolean own = parties.mirror().status().filter(mirror -> mirror.id().equals(id)).isPresent();
    if (own) {
      parties.mirror().delete();
    }
    return own;
  }
}
