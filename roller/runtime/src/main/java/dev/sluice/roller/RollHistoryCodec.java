package dev.sluice.roller;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.sluice.planner.history.NodeHistory;
import dev.sluice.planner.history.NodeHistory.PendingRestart;
import dev.sluice.planner.history.RestartProgress;
import dev.sluice.planner.history.RollHistory;
import dev.sluice.planner.model.RestartReason;
import dev.sluice.planner.snapshot.PlatformStatus.RestartTrigger;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Encodes roll history as JSON deltas that contain only the changed nodes.
 *
 * <p>The field names and values are part of the journal format and must not change.
 */
final class RollHistoryCodec {

  private static final JsonNodeFactory JSON = JsonNodeFactory.instance;

  private RollHistoryCodec() {}

  /** Returns the delta that turns {@code before} into {@code after}. */
  static ObjectNode encodeDelta(RollHistory before, RollHistory after) {
    ObjectNode json = JSON.objectNode();
    putInstant(json, "lastActed", after.lastActionAt());
    putInstant(json, "blockedSince", after.blockedSince());
    ObjectNode nodes = json.putObject("servers");
    after
        .nodes()
        .forEach(
            (id, nodeHistory) -> {
              if (!nodeHistory.equals(before.nodes().get(id))) {
                nodes.set(Integer.toString(id), encode(nodeHistory));
              }
            });
    return json;
  }

  static RollHistory applyDelta(RollHistory before, JsonNode delta) {
    SortedMap<Integer, NodeHistory> nodes = new TreeMap<>(before.nodes());
    delta
        .path("servers")
        .properties()
        .forEach(
            entry ->
                nodes.put(Integer.valueOf(entry.getKey()), decodeNodeHistory(entry.getValue())));
    return new RollHistory(
        nodes,
        readInstant(delta, "lastActed"),
        readInstant(delta, "blockedSince"),
        before.managedConfigs(),
        before.maintenance(),
        before.actionFailures());
  }

  private static ObjectNode encode(NodeHistory nodeHistory) {
    ObjectNode json = JSON.objectNode();
    nodeHistory.pendingRestart().ifPresent(pending -> json.set("outstanding", encode(pending)));
    ObjectNode restarts = json.putObject("restarts");
    nodeHistory.restarts().forEach(restarts::put);
    json.set("cured", encode(nodeHistory.lastRestartReasons()));
    json.put("reconfigurations", nodeHistory.reconfigurations());
    putInstant(json, "reconfiguredAt", nodeHistory.reconfiguredAt());
    nodeHistory
        .progress()
        .ifPresent(
            progress ->
                json.putObject("progress")
                    .put("stage", progress.stage())
                    .put("left", progress.remaining())
                    .put("at", progress.reachedAt().toString()));
    putInstant(json, "settledSince", nodeHistory.healthySince());
    json.put("returns", nodeHistory.completedRestarts());
    json.put("returning", nodeHistory.totalRestartTime().toString());
    return json;
  }

  private static NodeHistory decodeNodeHistory(JsonNode json) {
    SortedMap<String, Integer> restarts = new TreeMap<>();
    json.path("restarts")
        .properties()
        .forEach(entry -> restarts.put(entry.getKey(), entry.getValue().asInt()));
    JsonNode progress = json.path("progress");
    return new NodeHistory(
        Optional.of(json.path("outstanding"))
            .filter(JsonNode::isObject)
            .map(RollHistoryCodec::decodePendingRestart),
        restarts,
        decodeReasons(json.path("cured")),
        json.path("reconfigurations").asInt(),
        readInstant(json, "reconfiguredAt"),
        progress.isObject()
            ? Optional.of(
                new RestartProgress(
                    progress.path("stage").asInt(),
                    progress.path("left").asLong(),
                    Instant.parse(progress.path("at").asText())))
            : Optional.empty(),
        readInstant(json, "settledSince"),
        json.path("returns").asInt(),
        Duration.parse(json.path("returning").asText()));
  }

  static ObjectNode encode(PendingRestart pending) {
    ObjectNode json = JSON.objectNode();
    json.put("at", pending.startedAt().toString());
    putInstant(json, "process", pending.processStartedAt());
    json.set("reasons", encode(pending.reasons()));
    json.put("lacking", pending.outOfSyncCount());
    return json;
  }

  static PendingRestart decodePendingRestart(JsonNode json) {
    return new PendingRestart(
        Instant.parse(json.path("at").asText()),
        readInstant(json, "process"),
        decodeReasons(json.path("reasons")),
        json.path("lacking").asInt());
  }

  private static ArrayNode encode(List<RestartReason> reasons) {
    ArrayNode array = JSON.arrayNode();
    for (RestartReason reason : reasons) {
      ObjectNode json = array.addObject();
      switch (reason) {
        case RestartReason.RevisionChanged(String running, String desired) ->
            json.put("why", "revision").put("running", running).put("desired", desired);
        case RestartReason.StaticConfigChanged(List<String> keys) ->
            keys.forEach(json.put("why", "keys").putArray("keys")::add);
        case RestartReason.ReconfigurationFailed(List<String> keys) ->
            keys.forEach(json.put("why", "noEffect").putArray("keys")::add);
        case RestartReason.Requested(RestartTrigger source, String detail, Instant at) ->
            json.put("why", "asked")
                .put("by", source.name())
                .put("detail", detail)
                .put("at", at.toString());
        case RestartReason.NotServing(String detail) ->
            json.put("why", "doesNotServe").put("detail", detail);
      }
    }
    return array;
  }

  private static List<RestartReason> decodeReasons(JsonNode array) {
    List<RestartReason> reasons = new ArrayList<>();
    for (JsonNode json : array) {
      String detail = json.path("detail").asText();
      reasons.add(
          switch (json.path("why").asText()) {
            case "revision" ->
                new RestartReason.RevisionChanged(
                    json.path("running").asText(), json.path("desired").asText());
            case "keys" -> new RestartReason.StaticConfigChanged(decodeStrings(json.path("keys")));
            case "noEffect" ->
                new RestartReason.ReconfigurationFailed(decodeStrings(json.path("keys")));
            case "asked" ->
                new RestartReason.Requested(
                    RestartTrigger.valueOf(json.path("by").asText()),
                    detail,
                    Instant.parse(json.path("at").asText()));
            case "doesNotServe" -> new RestartReason.NotServing(detail);
            default -> throw new IllegalArgumentException("Unknown restart reason: " + json);
          });
    }
    return reasons;
  }

  private static List<String> decodeStrings(JsonNode array) {
    List<String> strings = new ArrayList<>();
    array.forEach(entry -> strings.add(entry.asText()));
    return strings;
  }

  private static void putInstant(ObjectNode json, String key, Optional<Instant> instant) {
    instant.ifPresent(at -> json.put(key, at.toString()));
  }

  private static Optional<Instant> readInstant(JsonNode json, String key) {
    return json.hasNonNull(key)
        ? Optional.of(Instant.parse(json.path(key).asText()))
        : Optional.empty();
  }
}
