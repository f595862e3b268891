package dev.sluice.switchover.protocol.map;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.record.TimestampType;

/**
 * What an attempt publishes when it starts: the map, and what any command needs to finish or abort
 * the attempt. Immutable.
 *
 * @param targetOverrides by topic, the settings that each copy gets after the commit, in place of
 *     the settings that it had for mirroring. A key that is absent gets the target's default.
 */
public record SwitchoverPlan(
    ClientMap clientMap, Fenced fenced, Map<String, Map<String, String>> targetOverrides) {

  /**
   * The source's topics that an attempt fences. After a commit, they are its leftovers.
   *
   * @param map the ID of the attempt's map
   */
  public record Fenced(String map, Map<String, FencedTopic> topics) {
    public static final Fenced NONE = new Fenced("", Map.of());

    /**
     * Returns the same topics, each with the sum of its log end offsets. The attempt may be
     * committed only if those offsets stay unchanged.
     */
    public Fenced endingAt(Map<String, Long> ends) {
      var ended = new TreeMap<>(topics);
      ended.replaceAll(
          (name, topic) ->
              new FencedTopic(topic.id, topic.maxMessageBytes, ends.getOrDefault(name, 0L)));
      return new Fenced(map, ended);
    }
  }

  /**
   * A topic of the source.
   *
   * @param maxMessageBytes the topic's own {@code max.message.bytes}, which the fence replaces, or
   *     an empty string if the topic has no override
   * @param ends the sum of its log end offsets at the fence, or 0 before the fence
   */
  public record FencedTopic(String id, String maxMessageBytes, long ends) {}

  private record PlanJson(
      ClientMap.MapJson map, Fenced fenced, Map<String, Map<String, String>> targetOverrides) {}

  /**
   * Parses the result of {@link #format}.
   *
   * @throws IllegalArgumentException with a message for the operator
   */
  public static SwitchoverPlan parse(String text) {
    var json = RecordJson.parse(text, PlanJson.class);
    return new SwitchoverPlan(ClientMap.of(json.map()), json.fenced(), json.targetOverrides());
  }

  /** Returns one line of JSON. */
  public String format() {
    return RecordJson.format(new PlanJson(clientMap.toJson(), fenced, targetOverrides));
  }

  /**
   * Returns the topics that use {@code LogAppendTime}. Their copies must use {@code CreateTime}
   * until the commit, or the target would overwrite the timestamps of mirrored records.
   */
  public List<String> stampedTopics() {
    return targetOverrides.entrySet().stream()
        .filter(
            topic ->
                TimestampType.LOG_APPEND_TIME.name.equals(
                    topic.getValue().get(TopicConfig.MESSAGE_TIMESTAMP_TYPE_CONFIG)))
        .map(Map.Entry::getKey)
        .toList();
  }
}
