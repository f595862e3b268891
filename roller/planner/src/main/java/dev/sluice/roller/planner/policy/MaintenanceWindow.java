// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.policy;

import java.time.DayOfWeek;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalTime;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;

/**
 * A recurring period in which actions may start. A started action continues after the window
 * closes.
 *
 * @param days the days on which the window opens
 * @param start the local time at which the window opens
 * @param duration positive and at most one day; may extend past midnight
 */
public record MaintenanceWindow(
    Set<DayOfWeek> days, LocalTime start, Duration duration, ZoneId zone) {

  /**
   * Creates a window.
   *
   * @throws IllegalArgumentException if there is no day, or the duration is not positive or exceeds
   *     24 hours
   */
  public MaintenanceWindow {
    if (days.isEmpty() || !duration.isPositive() || duration.compareTo(Duration.ofDays(1)) > 0) {
      throw new IllegalArgumentException(
          "A maintenance window needs at least one day and a positive duration of at most 24h: days="
              + days
              + ", duration="
              + duration.toSeconds()
              + "s");
    }
    days = Collections.unmodifiableSet(EnumSet.copyOf(days));
  }

  /** Returns whether the window is open at the given time. */
  public boolean contains(Instant instant) {
    ZonedDateTime local = instant.atZone(zone);
    return isWithinOccurrence(local, 0) || isWithinOccurrence(local, 1);
  }

  /** Returns the first opening time after the given time. */
  public Instant nextOpening(Instant after) {
    ZonedDateTime opening = after.atZone(zone).with(start);
    while (!opening.toInstant().isAfter(after) || !days.contains(opening.getDayOfWeek())) {
      opening = opening.plusDays(1).with(start);
    }
    return opening.toInstant();
  }

  private boolean isWithinOccurrence(ZonedDateTime local, int daysBefore) {
    ZonedDateTime opening = local.minusDays(daysBefore).with(start);
    Instant instant = local.toInstant();
    return days.contains(opening.getDayOfWeek())
        && !instant.isBefore(opening.toInstant())
        && instant.isBefore(opening.toInstant().plus(duration));
  }

  /** Returns whether an action may start now. An empty list imposes no restriction. */
  public static boolean permits(List<MaintenanceWindow> windows, Instant now) {
    return windows.isEmpty() || windows.stream().anyMatch(window -> window.contains(now));
  }
}
