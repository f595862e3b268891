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
 * @param copies the copies, by topic name
 */
public record Preparation(String sourceClusterId, Map<String, Copy> copies) {

  /**
   * A topic that the mirror writes to.
   *
   * @param partitions the number of partitions that the mirror was started with
   * @param created whether this move created the topic. A topic that existed before may have other
   *     users.
   * @param ownSettings the topic's overrides that {@link TopicSettings#COPYING} has replaced
   */
  public record Copy(
      String sourceId,
      String targetId,
      int partitions,
      boolean created,
      TopicSettings ownSettings) {}

  /**
   * Returns the latest preparation in the control log, or an empty preparation if the move is not
   * prepared. Fails if the move was prepared for another source.
   */
  public static Preparation of(ControlLog log, String sourceClusterId) throws IOException {
    if (!log.isPrepared()) {
      return new Preparation(sourceClusterId, Map.of());
    }
    var found = RecordJson.parse(log.preparation(), Preparation.class);
    if (!found.sourceClusterId.equals(sourceClusterId)) {
      throw new IOException(
          "The target was prepared for the topics of Kafka cluster %s, but the source is %s. Correct source.bootstrapServers or target.bootstrapServers, or end the other move by running 'sluice switchover cancel' with its configuration file."
              .formatted(found.sourceClusterId, sourceClusterId));
    }
    return found;
  }

  /** Returns a topic's copy, or empty if it has none or the target's topic has another ID now. */
  public Optional<Copy> find(String topic, Topology target) {
    return Optional.ofNullable(copies.get(topic)).filter(copy -> target.has(topic, copy.targetId));
  }
}
