package dev.sluice.switchover;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.sluice.filters.switchover.SwitchoverMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/**
 * The JSON file that {@code sluice switchover plan} writes, and that every proxy instance reads.
 *
 * @param plan what the command remembers besides the map. Instances ignore it, and a handwritten
 *     file has none.
 */
public record SwitchoverMapFile(SwitchoverMap map, Optional<JsonNode> plan) {

  private static final ObjectMapper MAPPER =
      new ObjectMapper()
          .enable(JsonParser.Feature.STRICT_DUPLICATE_DETECTION)
          .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
          .disable(DeserializationFeature.ACCEPT_FLOAT_AS_INT)
          .setDefaultPropertyInclusion(JsonInclude.Include.NON_NULL);

  private record TopicJson(
      @Nullable String sourceId, @Nullable String targetId, @Nullable List<Long> deltas) {}

  private record MapJson(
      @Nullable String sourceClusterId,
      @Nullable String targetClusterId,
      @Nullable String prefix,
      int epochShift,
      @Nullable Map<String, TopicJson> topics,
      @Nullable JsonNode plan) {}

  /**
   * Parses a file's content.
   *
   * @throws IllegalArgumentException with a message for the operator
   */
  public static SwitchoverMapFile parse(String text) {
    MapJson json;
    try {
      json = required(MAPPER.readValue(text, MapJson.class), "the map");
    } catch (JsonProcessingException e) {
      // Jackson's message quotes the content, which is secret if the path is wrong.
      var location = e.getLocation();
      throw new IllegalArgumentException(
          "it is not the JSON of a switchover map"
              + (location == null ? "" : " (line " + location.getLineNr() + ")"));
    }
    var topics = new TreeMap<String, SwitchoverMap.Topic>();
    required(json.topics(), "topics")
        .forEach((name, topic) -> topics.put(name, toTopic(name, topic)));
    var map =
        new SwitchoverMap(
            required(json.sourceClusterId(), "sourceClusterId"),
            required(json.targetClusterId(), "targetClusterId"),
            Objects.requireNonNullElse(json.prefix(), ""),
            json.epochShift(),
            topics);
    return new SwitchoverMapFile(map, Optional.ofNullable(json.plan()).filter(JsonNode::isObject));
  }

  private static SwitchoverMap.Topic toTopic(String name, @Nullable TopicJson json) {
    var topic = required(json, "topic " + name);
    return new SwitchoverMap.Topic(
        Uuid.fromString(required(topic.sourceId(), "sourceId of topic " + name)),
        Uuid.fromString(required(topic.targetId(), "targetId of topic " + name)),
        required(topic.deltas(), "deltas of topic " + name).stream()
            .map(delta -> required(delta, "a delta of topic " + name))
            .toList());
  }

  private static <T> T required(@Nullable T value, String name) {
    if (value == null) {
      throw new IllegalArgumentException(name + " is missing");
    }
    return value;
  }

  /** Returns the file's content. */
  public String format() {
    var topics = new TreeMap<String, TopicJson>();
    map.topics()
        .forEach(
            (name, topic) ->
                topics.put(
                    name,
                    new TopicJson(
                        topic.sourceId().toString(), topic.targetId().toString(), topic.deltas())));
    var json =
        new MapJson(
            map.sourceClusterId(),
            map.targetClusterId(),
            map.prefix(),
            map.epochShift(),
            topics,
            plan.orElse(null));
    return MAPPER.valueToTree(json).toPrettyString() + "\n";
  }
}
