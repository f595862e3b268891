// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.lifecycle;

import java.time.Duration;

/** Formats durations for messages in the syntax of the configuration, such as {@code 1m30s}. */
public final class DurationFormat {

  private DurationFormat() {}

  /** Formats a duration, truncated to milliseconds. */
  public static String format(Duration duration) {
    if (duration.isNegative()) {
      return "-" + format(duration.negated());
    }
    var text =
        unit(duration.toHours(), "h")
            + unit(duration.toMinutesPart(), "m")
            + unit(duration.toSecondsPart(), "s")
            + unit(duration.toMillisPart(), "ms");
    return text.isEmpty() ? "0s" : text;
  }

  private static String unit(long amount, String suffix) {
    return amount == 0 ? "" : amount + suffix;
  }
}
