package dev.sluice.bench.report;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Updates the marked sections of the performance page. A run replaces only the sections of its own
 * workloads.
 */
public final class PerformancePage {

  /** The section with the {@link TargetTable}. */
  public static final String TARGETS_SECTION = "targets";

  private PerformancePage() {}

  public static void write(Path page, String section, String report) throws IOException {
    Files.writeString(page, replaceSection(Files.readString(page), section, report));
  }

  /**
   * Checks that a page has the markers of a section.
   *
   * @throws IllegalArgumentException if a marker is missing or the markers are out of order
   */
  public static void checkSection(String page, String section) {
    String startMarker = marker(section, "begin");
    String endMarker = marker(section, "end");
    int start = page.indexOf(startMarker);
    if (start < 0 || page.indexOf(endMarker) < start) {
      throw new IllegalArgumentException(
          "The report must contain the line '%s', followed by '%s'"
              .formatted(startMarker, endMarker));
    }
  }

  public static String replaceSection(String page, String section, String report) {
    checkSection(page, section);
    String startMarker = marker(section, "begin");
    int start = page.indexOf(startMarker);
    int end = page.indexOf(marker(section, "end"));
    return page.substring(0, start + startMarker.length())
        + "\n\n"
        + report.strip()
        + "\n\n"
        + page.substring(end);
  }

  public static String marker(String section, String boundary) {
    return "<!-- tools/bench/run %s: %s -->".formatted(section, boundary);
  }
}
