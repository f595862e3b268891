// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.journal;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.sluice.roller.planner.journal.JournalEntry;
import java.io.IOException;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Reads the lines of a journal, oldest first. Each line may be from another build of Sluice.
 *
 * <p>An entry without a version has the version of the entry before it. An entry of an earlier
 * build is migrated. A roll with a damaged entry, or with one of a newer version, cannot be
 * resumed, but it blocks nothing once it has ended. Every version must therefore keep the fields
 * that {@link #readNewer} uses.
 */
public final class JournalReader {
  private final Consumer<JournalEntry> consumer;

  /** Version 1 wrote its version only with a request, which a journal may no longer have. */
  private int version = 1;

  /** The request of the latest roll, until that roll ends. */
  private Optional<JournalEntry.Request> request = Optional.empty();

  /** Why the latest roll cannot be resumed. */
  private Optional<String> problem = Optional.empty();

  private JournalReader(Consumer<JournalEntry> consumer) {
    this.consumer = consumer;
  }

  /**
   * Passes the entries to the consumer.
   *
   * @param howToDiscard tells the operator how to remove this journal
   * @throws IOException if the latest roll is unfinished, and is damaged or has a newer version
   */
  public static void read(
      Stream<String> lines, Consumer<JournalEntry> consumer, String howToDiscard)
      throws IOException {
    var reader = new JournalReader(consumer);
    lines.filter(line -> !line.isBlank()).forEachOrdered(reader::readLine);
    if (reader.problem.isPresent()) {
      throw new IOException(
          "The latest roll seems unfinished, and %s. To abandon it and forget its failures, check that every node is healthy and that no hook is running, and then %s."
              .formatted(reader.problem.get(), howToDiscard));
    }
  }

  private void readLine(String line) {
    try {
      ObjectNode json = JournalCodec.parse(line);
      version = json.path(JournalCodec.VERSION_FIELD).asInt(version);
      json.remove(JournalCodec.VERSION_FIELD);
      if (version <= JournalCodec.VERSION) {
        JournalMigration.migrate(json, version);
        accept(JournalCodec.decode(json));
      } else {
        readNewer(json);
      }
    } catch (IOException e) {
      problem = Optional.of("its journal has a damaged entry (" + e.getMessage() + ")");
    }
  }

  private void readNewer(ObjectNode json) throws IOException {
    String type = json.path("type").asText();
    if (type.equals("request")) {
      json.retain("type", "time", "reason").putArray("nodeIds");
      accept(JournalCodec.decode(json));
    }
    if (request.isPresent()) {
      String remedy = "Finish it with the newer build of Sluice that wrote it";
      problem = Optional.of("this build cannot read journal version " + version + ". " + remedy);
    }
    if (type.equals("outcome")) {
      accept(JournalCodec.decode(json.retain("type", "time", "result", "message")));
    }
  }

  private void accept(JournalEntry entry) {
    if (entry instanceof JournalEntry.Request next) {
      request = Optional.of(next);
      problem = Optional.empty();
    } else if (entry instanceof JournalEntry.Outcome outcome && outcome.endsRoll()) {
      boolean finished = outcome.result().equals(JournalEntry.Outcome.FINISHED);
      if (finished && problem.isPresent() && request.isPresent()) {
        // Every node has passed, although the readable entries may not say so. Replace them with
        // an empty roll, or the next roll would inherit their failures.
        consumer.accept(
            new JournalEntry.Request(
                request.get().time(),
                request.get().reason(),
                Set.of(),
                Optional.empty(),
                Optional.empty()));
      }
      request = Optional.empty();
      problem = Optional.empty();
    }
    consumer.accept(entry);
  }
}
