package dev.sluice.roller;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.sluice.planner.RollDecision;
import dev.sluice.planner.RollHistory;
import dev.sluice.roller.Journal.Unfinished;
import java.time.Instant;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Encodes journal entries and replays them to recover an unfinished roll.
 *
 * <p>The field names and values are a persistent format and must not change.
 */
public final class JournalCodec {

  private static final JsonNodeFactory NODES = JsonNodeFactory.instance;
  private static final String KIND = "kind";

  private @Nullable Unfinished last;

  public static ObjectNode asked(RollRequest request) {
    ObjectNode line = NODES.objectNode();
    line.put(KIND, "asked").put("at", request.requestedAt().toString());
    request.reason().ifPresent(reason -> line.put("reason", reason));
    if (!request.servers().isEmpty()) {
      ArrayNode servers = line.putArray("servers");
      request.servers().forEach(servers::add);
    }
    return line;
  }

  /**
   * Encodes a batch that is about to be executed.
   *
   * @param before the history stored in earlier entries; {@link RollHistory#EMPTY} to store the
   *     complete history
   */
  public static ObjectNode acts(RollDecision.Act act, RollHistory before, RollHistory after) {
    ObjectNode line = NODES.objectNode();
    line.put(KIND, "acts").put("at", act.at().toString()).put("stage", act.stage().name());
    ObjectNode targets = line.putObject("targets");
    act.targets().forEach((id, need) -> targets.put(Integer.toString(id), need.sentence()));
    ArrayNode exempted = line.putArray("exempted");
    act.exempted().forEach(skipped -> exempted.add(skipped.sentence()));
    line.set("remembered", MemoryJson.changes(before, after));
    return line;
  }

  public static ObjectNode ended(RollOutcome outcome, Instant at) {
    return NODES
        .objectNode()
        .put(KIND, "ended")
        .put("at", at.toString())
        .put("how", outcome.label())
        .put("sentence", outcome.sentence());
  }

  /** Returns the latest roll unless it finished. */
  public Optional<Unfinished> unfinished() {
    return Optional.ofNullable(last);
  }

  /** Applies the next journal entry. */
  public void read(JsonNode line) {
    Unfinished before = last;
    switch (line.path(KIND).asText()) {
      case "asked" -> last = new Unfinished(request(line), RollHistory.EMPTY);
      case "acts" -> {
        if (before != null) {
          last =
              new Unfinished(
                  before.request(), MemoryJson.laidOver(before.memory(), line.path("remembered")));
        }
      }
      case "ended" -> {
        switch (line.path("how").asText()) {
          case "finished" -> last = null;
          case "halted" ->
              last = before == null ? null : new Unfinished(before.request(), RollHistory.EMPTY);
          default -> {} // A stopped roll keeps its history.
        }
      }
      default -> {} // Other kinds of entries are not needed to resume.
    }
  }

  private static RollRequest request(JsonNode line) {
    Set<Integer> servers = new HashSet<>();
    line.path("servers").forEach(server -> servers.add(server.asInt()));
    return new RollRequest(
        Instant.parse(line.path("at").asText()),
        Optional.ofNullable(line.get("reason")).map(JsonNode::asText),
        servers);
  }
}
