package dev.sluice.switchover.command.client;

import dev.sluice.switchover.protocol.ControlLog;

/**
 * Which move of which topics a command works on.
 *
 * @param prefix that of the virtual cluster's {@code TopicPrefix} filter, or empty
 * @param previousMap the ID of the map that the source is served with, or empty
 */
public record MoveScope(String prefix, String previousMap, TopicPatterns excluded) {

  /** Returns the name of the control topic, which also identifies the move. */
  public String controlTopic() {
    return ControlLog.topicFor(prefix, previousMap);
  }

  /** Returns whether the virtual cluster has a topic, other than Kafka's and Sluice's own. */
  public boolean covers(String topic) {
    return topic.startsWith(prefix) && !topic.startsWith("__");
  }

  public boolean moves(String topic) {
    return covers(topic) && !excluded.matches(topic);
  }

  /** Returns what marks the connector of this move. */
  public String mirrorId(String sourceClusterId, String targetClusterId) {
    return sourceClusterId + ">" + targetClusterId + ":" + prefix + ":" + previousMap;
  }
}
