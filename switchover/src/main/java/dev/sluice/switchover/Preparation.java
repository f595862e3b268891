package dev.sluice.switchover;

import dev.sluice.lifecycle.switchover.ControlLog;
import java.io.IOException;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.Uuid;

/**
 * What {@code prepare} has recorded in the control log about the target's topics.
 *
 * @param foreignTopicIds those that had records before the first {@code prepare}. They are not
 *     copies, so nothing may be mirrored to them or deleted from them.
 * @param copies by topic ID, the values that the settings for copying have replaced
 */
record Preparation(
    String sourceClusterId, Set<String> foreignTopicIds, Map<String, TopicSettings> copies) {

  /** Returns the latest one, and fails if it is for another source. */
  static Optional<Preparation> find(ControlLog log, String sourceClusterId) throws IOException {
    if (log.state() == ControlLog.State.EMPTY) {
      return Optional.empty();
    }
    var found = Payloads.parse(log.preparation(), Preparation.class);
    if (!found.sourceClusterId.equals(sourceClusterId)) {
      throw new IOException(
          "The target was prepared for the topics of Kafka cluster %s, but the source is %s. Correct source.bootstrapServers or target.bootstrapServers."
              .formatted(found.sourceClusterId, sourceClusterId));
    }
    return Optional.of(found);
  }

  boolean isForeign(Uuid topicId) {
    return foreignTopicIds.contains(topicId.toString());
  }

  Optional<TopicSettings> settingsOf(Uuid topicId) {
    return Optional.ofNullable(copies.get(topicId.toString()));
  }
}
