package dev.sluice.switchover.command.client;

import dev.sluice.switchover.protocol.ControlLog;

/**
 * Identifies the move that a command works on, and selects its topics.
 *
 * @param prefix the prefix of the virtual cluster's {@code TopicPrefix} filter, or empty
 * @param previousMap the ID of the map of the move that brought the clients to the source, or empty
 */
public record MoveScope(String prefix, String previousMap, TopicPatterns excluded) {

  /** Returns the name of the control topic, which also identifies the move. */
  public String controlTopic() {
    return ControlLog.topicFor(prefix, previousMap);
  }

  /**
   * Returns whether a topic belongs to the virtual cluster. Names that start with "__" never do.
   */
  public boolean covers(String topic) {
    return topic.startsWith(prefix) && !topic.startsWith("__");
  }

  public boolean moves(String topic) {
    return covers(topic) && !excluded.matches(topic);
  }

  /** Returns the value that marks a connector's configuration as belonging to this move. */
  public String mirrorId(String sourceClusterId, String targetClusterId) {
    return sourceClusterId + ">" + targetClusterId + ":" + prefix + ":" + previousMap;
  }
}
