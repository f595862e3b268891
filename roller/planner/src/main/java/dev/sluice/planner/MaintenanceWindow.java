package dev.sluice.planner;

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
 * @param from the local time at which the window opens
 * @param length positive and at most one day; may extend past midnight
 */
public record MaintenanceWindow(Set<DayOfWeek> days, LocalTime from, Duration length, ZoneId zone) {

  public MaintenanceWindow {
    if (days.isEmpty() || !length.isPositive() || length.compareTo(Duration.ofDays(1)) > 0) {
      throw new IllegalArgumentException(
          "expected a day and a length of up to 24h, found " + days + ", " + length);
    }
    days = Collections.unmodifiableSet(EnumSet.copyOf(days));
  }

  /** Returns whether the window is open at the given time. */
  public boolean contains(Instant instant) {
    ZonedDateTime local = instant.atZone(zone);
    return opensAndHolds(local, 0) || opensAndHolds(local, 1);
  }

  /** Returns the first opening time after the given time. */
  public Instant nextOpening(Instant after) {
    ZonedDateTime opening = after.atZone(zone).with(from);
    while (!opening.toInstant().isAfter(after) || !days.contains(opening.getDayOfWeek())) {
      opening = opening.plusDays(1).with(from);
    }
    return opening.toInstant();
  }

  private boolean opensAndHolds(ZonedDateTime local, int daysBefore) {
    ZonedDateTime opening = local.minusDays(daysBefore).with(from);
    Instant instant = local.toInstant();
    return days.contains(opening.getDayOfWeek())
        && !instant.isBefore(opening.toInstant())
        && instant.isBefore(opening.toInstant().plus(length));
  }

  /** Returns whether an action may start now. An empty list imposes no restriction. */
  public static boolean permits(List<MaintenanceWindow> windows, Instant now) {
    return windows.isEmpty() || windows.stream().anyMatch(window -> window.contains(now));
  }
}
