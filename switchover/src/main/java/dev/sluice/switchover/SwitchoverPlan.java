package dev.sluice.switchover;

import dev.sluice.filters.switchover.SwitchoverMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.Uuid;

/**
 * What an attempt publishes when it starts: the map, and what any command needs to end it.
 * Immutable.
 *
 * @param targetOverrides by topic, the values that replace the {@linkplain TopicSettings#COPYING
 *     settings for copying} after the commit. A key that is absent gets the target's default.
 */
public record SwitchoverPlan(
    SwitchoverMap map, Limits limits, Map<String, Map<String, String>> targetOverrides) {

  /**
   * What the fence replaces.
   *
   * @param maxMessageBytes by topic, its own setting on the source, or an empty string
   */
  public record Limits(Map<String, String> maxMessageBytes) {}

  private record TopicJson(
      String sourceId, String targetId, List<Long> deltas, Map<Integer, Long> floors) {}

  private record PlanJson(
      String sourceClusterId,
      String targetClusterId,
      String prefix,
      int epochShift,
      Map<String, TopicJson> topics,
      Map<String, String> sourceMaxMessageBytes,
      Map<String, Map<String, String>> targetOverrides) {}

  /**
   * Parses the result of {@link #format}.
   *
   * @throws IllegalArgumentException with a message for the operator
   */
  public static SwitchoverPlan parse(String text) {
    var json = Payloads.parse(text, PlanJson.class);
    var topics = new TreeMap<String, SwitchoverMap.Topic>();
    json.topics()
        .forEach(
            (name, topic) ->
                topics.put(
                    name,
                    new SwitchoverMap.Topic(
                        Uuid.fromString(topic.sourceId()),
                        Uuid.fromString(topic.targetId()),
                        topic.deltas(),
                        topic.floors())));
    return new SwitchoverPlan(
        new SwitchoverMap(
            json.sourceClusterId(),
            json.targetClusterId(),
            json.prefix(),
            json.epochShift(),
            topics),
        new Limits(json.sourceMaxMessageBytes()),
        json.targetOverrides());
  }

  /** Returns one line of JSON. */
  public String format() {
    var topics = new TreeMap<String, TopicJson>();
    map.topics()
        .forEach(
            (name, topic) ->
                topics.put(
                    name,
                    new TopicJson(
                        topic.sourceId().toString(),
                        topic.targetId().toString(),
                        topic.deltas(),
                        topic.floors())));
    return Payloads.format(
        new PlanJson(
            map.sourceClusterId(),
            map.targetClusterId(),
            map.prefix(),
            map.epochShift(),
            topics,
            limits.maxMessageBytes(),
            targetOverrides));
  }

  /** Returns the topics whose brokers stamp each record, which they must not do to the mirror's. */
  List<String> stampedTopics() {
    return targetOverrides.entrySet().stream()
        .filter(
            topic ->
                TopicSettings.LOG_APPEND_TIME.equals(
                    topic.getValue().get(TopicSettings.TIMESTAMP_TYPE)))
        .map(Map.Entry::getKey)
        .toList();
  }
}
