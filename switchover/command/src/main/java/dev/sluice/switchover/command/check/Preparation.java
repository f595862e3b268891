package dev.sluice.switchover.command.check;

import dev.sluice.switchover.command.client.TopicSettings;
import dev.sluice.switchover.command.client.Topology;
import dev.sluice.switchover.protocol.ControlLog;
import dev.sluice.switchover.protocol.map.RecordJson;
import java.io.IOException;
import java.util.Map;
import java.util.Optional;

/**
 * What the control log records about the target's topics.
 *
 * @param copies by name
 */
public record Preparation(String sourceClusterId, Map<String, Copy> copies) {

  /**
   * A topic that the mirror writes to.
   *
   * @param partitions those that the mirror was started with
   * @param created whether a command has created it. Another may have other users.
   * @param ownSettings the values that the settings for copying have replaced
   */
  public record Copy(
      String sourceId,
      String targetId,
      int partitions,
      boolean created,
      TopicSettings ownSettings) {}

  /** Returns the latest one, which may have no copies, and fails if it is for another source. */
  public static Preparation of(ControlLog log, String sourceClusterId) throws IOException {
    if (!log.isPrepared()) {
      return new Preparation(sourceClusterId, Map.of());
    }
    var found = RecordJson.parse(log.preparation(), Preparation.class);
    if (!found.sourceClusterId.equals(sourceClusterId)) {
      throw new IOException(
          "The target was prepared for the topics of Kafka cluster %s, but the source is %s. Correct source.bootstrapServers or target.bootstrapServers, or end that move with its 'sluice switchover cancel'."
              .formatted(found.sourceClusterId, sourceClusterId));
    }
    return found;
  }

  /** Returns the entry of a target's topic, unless that has been replaced. */
  public Optional<Copy> find(String topic, Topology target) {
    return Optional.ofNullable(copies.get(topic)).filter(copy -> target.has(topic, copy.targetId));
  }
}
