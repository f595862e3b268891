package dev.sluice.roller;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.sluice.planner.history.NodeMaintenance;
import dev.sluice.planner.history.RollHistory;
import dev.sluice.planner.model.MaintenanceStep;
import dev.sluice.planner.model.RollDecision;
import dev.sluice.roller.RollJournal.UnfinishedRoll;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Encodes journal entries and replays them to recover an unfinished roll.
 *
 * <p>The field names and values are a persistent format and must not change.
 */
public final class JournalCodec {

  private static final JsonNodeFactory JSON = JsonNodeFactory.instance;
  private static final String KIND_FIELD = "kind";

  private @Nullable UnfinishedRoll unfinishedRoll;

  public static ObjectNode encodeRequest(RollRequest request) {
    ObjectNode entry = JSON.objectNode();
    entry.put(KIND_FIELD, "asked").put("at", request.requestedAt().toString());
    request.reason().ifPresent(reason -> entry.put("reason", reason));
    if (!request.nodeIds().isEmpty()) {
      ArrayNode nodeIds = entry.putArray("servers");
      request.nodeIds().forEach(nodeIds::add);
    }
    return entry;
  }

  /**
   * Encodes a batch that is about to be executed.
   *
   * @param before the history stored in earlier entries; {@link RollHistory#EMPTY} to store the
   *     complete history
   */
  public static ObjectNode encodeBatch(
      RollDecision.Execute batch, RollHistory before, RollHistory after) {
    ObjectNode entry = JSON.objectNode();
    entry
        .put(KIND_FIELD, "acts")
        .put("at", batch.time().toString())
        .put("stage", batch.stage().name());
    ObjectNode targets = entry.putObject("targets");
    batch.targets().forEach((id, action) -> targets.put(Integer.toString(id), action.message()));
    ArrayNode exempted = entry.putArray("exempted");
    batch.exempted().forEach(skipped -> exempted.add(skipped.message()));
    entry.set("remembered", RollHistoryCodec.encodeDelta(before, after));
    return entry;
  }

  public static ObjectNode encodeStep(NodeMaintenance node) {
    ObjectNode entry =
        encodeNodeEvent("step", node.nodeId(), node.message(), node.since())
            .put("status", node.status().name());
    ArrayNode remaining = entry.putArray("remaining");
    node.remaining().forEach(step -> remaining.add(step.name()));
    node.restart().ifPresent(restart -> entry.set("remembered", RollHistoryCodec.encode(restart)));
    return entry;
  }

  private static NodeMaintenance decodeStep(JsonNode entry) {
    List<MaintenanceStep> remaining = new ArrayList<>();
    entry.path("remaining").forEach(step -> remaining.add(MaintenanceStep.valueOf(step.asText())));
    return new NodeMaintenance(
        entry.path("nodeId").asInt(),
        remaining,
        NodeMaintenance.Status.valueOf(entry.path("status").asText()),
        Instant.parse(entry.path("at").asText()),
        Optional.ofNullable(entry.get("remembered")).map(RollHistoryCodec::decodePendingRestart),
        entry.path("message").asText());
  }

  public static ObjectNode encodeFailure(int nodeId, String message, Instant at) {
    return encodeNodeEvent("failure", nodeId, message, at);
  }

  private static ObjectNode encodeNodeEvent(String kind, int nodeId, String message, Instant at) {
    return JSON.objectNode()
        .put(KIND_FIELD, kind)
        .put("at", at.toString())
        .put("nodeId", nodeId)
        .put("message", message);
  }

  public static ObjectNode encodeOutcome(RollOutcome outcome, Instant at) {
    return JSON.objectNode()
        .put(KIND_FIELD, "ended")
        .put("at", at.toString())
        .put("how", outcome.label())
        .put("sentence", outcome.message());
  }

  /** Returns the latest roll unless it finished. */
  public Optional<UnfinishedRoll> unfinishedRoll() {
    return Optional.ofNullable(unfinishedRoll);
  }

  /** Applies the next journal entry. */
  public void replay(JsonNode entry) {

    switch (entry.path(KIND_FIELD).asText()) {
      case "asked" -> unfinishedRoll = new UnfinishedRoll(decodeRequest(entry), RollHistory.EMPTY);
      case "acts" ->
          updateHistory(history -> RollHistoryCodec.applyDelta(history, entry.path("remembered")));
      case "step" -> updateHistory(history -> history.afterStep(decodeStep(entry)));
      case "failure" ->
          updateHistory(
              history ->
                  history.withActionFailure(
                      entry.path("nodeId").asInt(), entry.path("message").asText()));
      case "ended" -> {
        switch (entry.path("how").asText()) {
          case "finished" -> unfinishedRoll = null;
          case "halted" -> updateHistory(RollHistory::afterHalt);
          default -> {} // A stopped roll keeps its history.
        }
      }
      default -> {} // Other kinds of entries are not needed to resume.
    }
  }

  private void updateHistory(UnaryOperator<RollHistory> update) {
    if (unfinishedRoll != null) {
      unfinishedRoll =
          new UnfinishedRoll(unfinishedRoll.request(), update.apply(unfinishedRoll.history()));
    }
  }

  private static RollRequest decodeRequest(JsonNode entry) {
    Set<Integer> nodeIds = new HashSet<>();
    entry.path("servers").forEach(nodeId -> nodeIds.add(nodeId.asInt()));
    return new RollRequest(
        Instant.parse(entry.path("at").asText()),
        Optional.ofNullable(entry.get("reason")).map(JsonNode::asText),
        nodeIds);
  }
}
