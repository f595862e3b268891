// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.journal;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.sluice.roller.planner.journal.JournalEntry;
import java.io.IOException;
import java.util.function.Consumer;

/**
 * Reads the lines of a journal, oldest first. Each roll may be from another version of Sluice.
 *
 * <p>The request that begins a roll has the version of all its entries. Of a roll in another
 * version, only the request and the outcomes are read, which is enough to tell whether it has
 * ended. Every version must therefore keep the fields that {@link #readOtherVersion} uses.
 *
 * <p>Not thread-safe.
 */
public final class JournalReader {
  private final Consumer<JournalEntry> consumer;
  private int rollVersion = JournalCodec.VERSION;
  private boolean rollEnded;

  public JournalReader(Consumer<JournalEntry> consumer) {
    this.consumer = consumer;
  }

  /**
   * Passes the line's entry to the consumer.
   *
   * @throws IOException if the line is corrupt or has another version
   */
  public void read(String line) throws IOException {
    ObjectNode json = JournalCodec.parse(line);
    String type = json.path("type").asText();
    if (type.equals("request")) {
      rollVersion = json.path(JournalCodec.VERSION_FIELD).asInt(0);
      rollEnded = false;
      json.remove(JournalCodec.VERSION_FIELD);
    }
    if (rollVersion == JournalCodec.VERSION) {
      consumer.accept(JournalCodec.decode(json));
    } else {
      readOtherVersion(type, json);
    }
  }

  private void readOtherVersion(String type, ObjectNode json) throws IOException {
    if (type.equals("request")) {
      json.retain("type", "time", "reason").putArray("nodeIds");
      consumer.accept(JournalCodec.decode(json));
    } else if (type.equals("outcome")) {
      var outcome =
          (JournalEntry.Outcome)
              JournalCodec.decode(json.retain("type", "time", "result", "message"));
      rollEnded |= outcome.endsRoll();
      consumer.accept(outcome);
    }
  }

  /**
   * Must be called after the last line.
   *
   * @param howToDiscard tells the operator how to remove this journal
   * @throws IOException if the latest roll is unfinished and has another version
   */
  public void finish(String howToDiscard) throws IOException {
    if (rollVersion != JournalCodec.VERSION && !rollEnded) {
      throw new IOException(
          "The latest roll is unfinished and has journal version %d, but this release of Sluice reads version %d. Finish it with the release that began it. To abandon it instead, check that every node is healthy and that no hook is running, and then %s."
              .formatted(rollVersion, JournalCodec.VERSION, howToDiscard));
    }
  }
}
