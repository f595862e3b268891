// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.lock;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.model.PlannerMessageFormat;
import dev.sluice.roller.planner.snapshot.OtherRoll;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A note in Kafka that a roll has left something that only its journal knows: failed or unchecked
 * nodes, or a rollback. It is stored like an entry of the lock: its name is JSON, and its value is
 * the time.
 *
 * @param id also stored in that journal, and accepted by {@code --waive}
 * @param journal tells the operator where that journal is
 * @param reason the reason of the roll; empty if it has none
 * @param nodeIds the nodes that the roll was changing, has left unresolved or has rolled back last
 * @param failedIds the nodes that a script may stop, because they have had the change or are next
 *     to get it
 * @param revertedIds see {@link RollHistory#revertedIds}
 * @param rolledBack whether a completed rollback is all that the mark stands for
 * @param time when the mark was last written, by the roller's clock
 */
public record RollMark(
    String id,
    String journal,
    String reason,
    List<Integer> nodeIds,
    List<Integer> failedIds,
    List<Integer> revertedIds,
    boolean rolledBack,
    Instant time) {

  /** Every later version must keep the field "id". Version 1 ends with "nodeIds". */
  private static final int VERSION = 2;

  /** A random part, and then the number of runs since that part was chosen. */
  private static final Pattern ID = Pattern.compile("(mark-\\w+-)(\\d{1,18})");

  private static final int MAX_REASON_CHARS = 200;
  private static final ObjectMapper MAPPER = new ObjectMapper();

  static String newId() {
    return "mark-" + UUID.randomUUID().toString().substring(0, 8) + "-1";
  }

  /** Returns the ID for the next run of the journal that has the given ID. */
  static String nextId(String id) {
    Matcher parts = ID.matcher(id);
    return parts.matches() ? parts.group(1) + (Long.parseLong(parts.group(2)) + 1) : newId();
  }

  /** Returns whether a journal that holds the given ID knows all that this mark stands for. */
  public boolean belongsTo(String journaledId) {
    Matcher own = ID.matcher(id);
    Matcher journaled = ID.matcher(journaledId);
    // A run journals its ID before it writes its mark, so the journal can be ahead.
    return own.matches()
        && journaled.matches()
        && own.group(1).equals(journaled.group(1))
        && Long.parseLong(own.group(2)) <= Long.parseLong(journaled.group(2));
  }

  /**
   * Returns the marks in Kafka, by the names of their entries.
   *
   * @throws IOException if Kafka does not respond in time, or refuses the request
   */
  public static SortedMap<String, RollMark> readAll(KafkaRollLock.Entries entries)
      throws IOException, InterruptedException {
    SortedMap<String, RollMark> marks = new TreeMap<>();
    entries
        .read()
        .forEach((name, time) -> marks.put(name, parse(name, Instant.ofEpochMilli(time))));
    return marks;
  }

  /** An entry that cannot be read still counts as a mark, and gets an ID with which to waive it. */
  static RollMark parse(String name, Instant time) {
    JsonNode json;
    try {
      json = MAPPER.readTree(name);
    } catch (JsonProcessingException _) {
      json = MAPPER.createObjectNode();
    }
    return new RollMark(
        printable(json.path("id").asText("mark-%08x".formatted(name.hashCode()))),
        printable(json.path("journal").asText("an unknown place")),
        printable(json.path("reason").asText()),
        ids(json.path("nodeIds")),
        ids(json.path(json.has("failedIds") ? "failedIds" : "nodeIds")),
        ids(json.path("revertedIds")),
        json.path("rolledBack").asBoolean(),
        time);
  }

  private static List<Integer> ids(JsonNode array) {
    return array.valueStream().map(JsonNode::asInt).toList();
  }

  private static String printable(String text) {
    return text.replaceAll("\\p{Cc}", " ");
  }

  String entryName() {
    ObjectNode json =
        MAPPER.createObjectNode().put("version", VERSION).put("id", id).put("journal", journal);
    int[] kept = reason.codePoints().limit(MAX_REASON_CHARS).toArray();
    json.put("reason", new String(kept, 0, kept.length));
    nodeIds.forEach(json.putArray("nodeIds")::add);
    failedIds.forEach(json.putArray("failedIds")::add);
    revertedIds.forEach(json.putArray("revertedIds")::add);
    return json.put("rolledBack", rolledBack).toString();
  }

  /** Says what the mark means to someone who has another journal, in whole sentences. */
  public String describe() {
    String roll = reason.isEmpty() ? "Another roll" : "Another roll (" + reason + ")";
    if (rolledBack) {
      return "%s has left a mark at %s, after the rollback of %s: the other nodes may still have the bad change in their files. Its journal is in %s."
          .formatted(
              roll,
              PlannerMessageFormat.time(time),
              PlannerMessageFormat.nodes(revertedIds),
              journal);
    }
    String subject = nodeIds.isEmpty() ? "the cluster" : PlannerMessageFormat.nodes(nodeIds);
    return "%s may have left %s failed or unchecked at %s: it has halted, was interrupted or is still running. Its journal is in %s."
        .formatted(roll, subject, PlannerMessageFormat.time(time), journal);
  }

  /** Returns what the mark means to a script that wants to stop a node. */
  public OtherRoll toOtherRoll() {
    String wayOut =
        "Continue that roll with its own command and journal. If that journal is gone, check the nodes yourself, and run";
    if (rolledBack) {
      wayOut =
          "Correct the change, and finish a roll of all nodes with that journal. To give the change up, restore the other nodes' files, and run";
    }
    String description =
        "it could come back with a change that no roll has verified. %s %s 'sluice roll run' with --waive %s"
            .formatted(describe(), wayOut, id);
    return new OtherRoll.MayBeUnresolved(description, Set.copyOf(failedIds));
  }
}
