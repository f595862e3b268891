package dev.sluice.switchover;

import dev.sluice.lifecycle.switchover.ControlLog;
import java.io.IOException;
import java.util.Map;
import java.util.Optional;

/**
 * What the control log records about the target's topics.
 *
 * @param copies by name
 */
record Preparation(String sourceClusterId, Map<String, Copy> copies) {

  /**
   * A topic that the mirror writes to.
   *
   * @param partitions those that the mirror was started with
   * @param created whether a command has created it. Another may have other users.
   * @param ownSettings the values that the settings for copying have replaced
   */
  record Copy(
      String sourceId,
      String targetId,
      int partitions,
      boolean created,
      TopicSettings ownSettings) {}

  /** Returns the latest one, which may have no copies, and fails if it is for another source. */
  static Preparation of(ControlLog log, String sourceClusterId) throws IOException {
    if (log.state() == ControlLog.State.EMPTY) {
      return new Preparation(sourceClusterId, Map.of());
    }
    var found = Payloads.parse(log.preparation(), Preparation.class);
    if (!found.sourceClusterId.equals(sourceClusterId)) {
      throw new IOException(
          "The target was prepared for the topics of Kafka cluster %s, but the source is %s. Correct source.bootstrapServers or target.bootstrapServers."
              .formatted(found.sourceClusterId, sourceClusterId));
    }
    return found;
  }

  /** Returns the entry of a target's topic, unless that has been replaced. */
  Optional<Copy> find(String topic, Topology target) {
    return Optional.ofNullable(copies.get(topic)).filter(copy -> target.has(topic, copy.targetId));
  }
}
