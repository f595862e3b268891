// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.journal;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Converts the JSON of an entry that an earlier build wrote to today's layout. No other code knows
 * those layouts. {@code tests/stored-formats} has examples of each.
 *
 * <p>Version 1 has two layouts, and only its fields tell them apart. So each step below leaves an
 * entry of the second layout as it is.
 */
final class JournalMigration {

  /**
   * The first layout stored a {@code VerificationGap} as its reason alone. A gap is a limit if its
   * reason begins with one of these texts.
   */
  private static final List<String> LIMITS =
      List.of(
          "it is declared ephemeral,",
          "the platform does not identify log directories,",
          "the platform cannot show whether a volume was emptied,",
          "Kafka hides the value of ");

  /** The first layout added the time to the reason, by which {@code roll exec} finds its roll. */
  private static final Pattern EXEC_REASON = Pattern.compile("(exec .+ #\\p{XDigit}{6}) at \\S+Z");

  private JournalMigration() {}

  /** Changes the entry in place. */
  static void migrate(ObjectNode entry) {
    Matcher exec = EXEC_REASON.matcher(entry.path("reason").asText());
    if (exec.matches()) {
      entry.put("reason", exec.group(1));
    }
    JsonNode checkpoint = entry.has("inherited") ? entry.path("inherited") : entry;
    if (!checkpoint.path("type").asText().equals("checkpoint")) {
      return;
    }
    for (JsonNode node : checkpoint.path("nodes")) {
      if (node instanceof ObjectNode history && !history.has("host")) {
        addHost(history);
      }
      node.findValues("unverified").forEach(JournalMigration::classifyGaps);
      for (JsonNode log : node.findPath("baseline").path("storage").path("logs")) {
        if (log instanceof ObjectNode fields) {
          fields.remove("startOffset");
        }
      }
    }
  }

  /**
   * The first layout has no reboots, and postpones no hook. It forgets a hook's failure on a retry,
   * so every whileStopped hook that is due may have left its host half patched.
   */
  private static void addHost(ObjectNode history) {
    boolean hookIsDue = history.at("/change/steps/remaining/0").asText().equals("WHILE_STOPPED");
    history.put("host", hookIsDue ? "HOOK_FAILED" : "NONE");
  }

  private static void classifyGaps(JsonNode gapsByCheck) {
    for (var gap : gapsByCheck.properties()) {
      if (gap.getValue().isTextual() && gapsByCheck instanceof ObjectNode gaps) {
        String reason = gap.getValue().asText();
        boolean isLimit = LIMITS.stream().anyMatch(reason::startsWith);
        gap.setValue(gaps.objectNode().put("reason", reason).put("isLimit", isLimit));
      }
    }
  }
}
