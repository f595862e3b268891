package dev.sluice.switchover.protocol;

import dev.sluice.lifecycle.DurationFormat;
import java.time.Duration;
import java.util.List;
import java.util.Locale;

/**
 * An estimate of how much the mirror has copied. Sizes are those of one replica on the source.
 *
 * @param bytesPerSecond the recent rate of the copy
 * @param secondsLeft -1 while the copy is not getting closer to the source's log end offsets
 */
public record CopyProgress(
    long copiedBytes, long totalBytes, long bytesPerSecond, long secondsLeft) {

  /**
   * Validates the figures.
   *
   * @throws IllegalArgumentException if they contradict each other
   */
  public CopyProgress {
    if (copiedBytes < 0 || copiedBytes > totalBytes || bytesPerSecond < 0 || secondsLeft < -1) {
      throw new IllegalArgumentException(
          "copiedBytes must be between 0 and totalBytes, bytesPerSecond at least 0, and secondsLeft at least -1");
    }
  }

  /** Returns a line for the operator. */
  public String describe() {
    return "%s of %s, %s/s, %s"
        .formatted(
            formatBytes(copiedBytes),
            formatBytes(totalBytes),
            formatBytes(bytesPerSecond),
            secondsLeft < 0
                ? "time left unknown"
                : "about " + DurationFormat.format(Duration.ofSeconds(secondsLeft)) + " left");
  }

  private static String formatBytes(long bytes) {
    var units = List.of("kB", "MB", "GB", "TB");
    double value = bytes / 1e3;
    int unit = 0;
    for (; value >= 1e3 && unit < units.size() - 1; unit++) {
      value /= 1e3;
    }
    return String.format(Locale.ROOT, "%.1f %s", value, units.get(unit));
  }
}
