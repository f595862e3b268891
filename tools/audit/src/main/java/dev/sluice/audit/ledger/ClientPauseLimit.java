// SPDX-License-Identifier: Apache-2.0
package dev.sluice.audit.ledger;

import java.time.Duration;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Limits how long a client may make no progress during the event.
 *
 * @param allowed the maximum pause
 * @param aboveBaseline whether the longest baseline pause is added to the maximum
 */
public record ClientPauseLimit(Duration allowed, boolean aboveBaseline) {

  private static final Pattern PATTERN = Pattern.compile("(\\d{1,9})(ms|s|m)(-above-baseline)?");

  /** Parses a value such as {@code 500ms}, {@code 2s} or {@code 500ms-above-baseline}. */
  public static ClientPauseLimit parse(String text) {
    Matcher matcher = PATTERN.matcher(text);
    if (!matcher.matches()) {
      throw new IllegalArgumentException(
          "Invalid pause '%s'. Use a value such as 500ms, 2s or 500ms-above-baseline."
              .formatted(text));
    }
    long number = Long.parseLong(matcher.group(1));
    Duration allowed =
        switch (matcher.group(2)) {
          case "ms" -> Duration.ofMillis(number);
          case "s" -> Duration.ofSeconds(number);
          default -> Duration.ofMinutes(number);
        };
    return new ClientPauseLimit(allowed, matcher.group(3) != null);
  }

  Duration resolve(Duration baseline) {
    return aboveBaseline ? allowed.plus(baseline) : allowed;
  }
}
