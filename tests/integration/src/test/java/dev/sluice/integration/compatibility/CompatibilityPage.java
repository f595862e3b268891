// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.compatibility;

import dev.sluice.integration.compatibility.CellResult.Outcome;
import dev.sluice.integration.fixture.KafkaVersion;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.stream.Collectors;

/** Formats results as a section of {@code docs/reference/compatibility.md}. */
final class CompatibilityPage {

  static final Path FILE = Path.of("../..", "docs", "reference", "compatibility.md");

  private CompatibilityPage() {}

  /** Formats results that include every security mode of each client, in the order of the modes. */
  static String section(KafkaVersion version, List<CellResult> results) {
    var text = new StringBuilder(heading(version)).append("\n| Client |");
    for (var security : Security.values()) {
      text.append(' ').append(security.title()).append(" |");
    }
    text.append("\n| --- |").append(" --- |".repeat(Security.values().length)).append('\n');
    var notes = new ArrayList<String>();
    var rows =
        results.stream()
            .collect(
                Collectors.groupingBy(
                    result -> result.cell().client(), LinkedHashMap::new, Collectors.toList()));
    for (var row : rows.values()) {
      text.append("| ").append(row.getFirst().clientTitle()).append(" |");
      for (var result : row) {
        text.append(' ').append(result.outcome().title());
        if (result.outcome() == Outcome.PASSED) {
          text.append(" (").append(result.detail()).append(") |");
        } else {
          var note = note(result);
          if (!notes.contains(note)) {
            notes.add(note);
          }
          text.append(", note ").append(notes.indexOf(note) + 1).append(" |");
        }
      }
      text.append('\n');
    }
    for (int i = 0; i < notes.size(); i++) {
      text.append(i == 0 ? "\n" : "").append(i + 1).append(". ").append(notes.get(i)).append('\n');
    }
    return text.toString();
  }

  /** Removes the parts of a failure's description that differ between runs. */
  private static String note(CellResult result) {
    return result
        .detail()
        .replaceAll("127\\.0\\.0\\.1:\\d+", "HOST:PORT")
        .replaceAll(result.cell().name() + "-(direct|proxied)(/\\d)?", "TOPIC")
        .replaceAll(" \\(after \\d+ms.*\\)", "");
  }

  /** Replaces the section of one broker version and keeps the rest of the file. */
  static void update(Path file, KafkaVersion version, String section) throws IOException {
    var page = Files.readString(file);
    int start = page.indexOf(heading(version));
    int end = page.indexOf("\n## ", start);
    if (start < 0 || end < 0) {
      throw new IllegalStateException(
          file + " needs a section for Kafka " + version.release() + ", followed by another one");
    }
    Files.writeString(file, page.substring(0, start) + section + page.substring(end));
  }

  private static String heading(KafkaVersion version) {
    return "## Kafka " + version.release() + "\n";
  }
}
