// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.model;

import dev.sluice.roller.planner.snapshot.ReplicaLag;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Collection;
import java.util.List;
import java.util.stream.Collectors;

/** Formats values for planner messages. */
public final class PlannerMessageFormat {

  private PlannerMessageFormat() {}

  public static String duration(Duration duration) {
    long seconds = duration.toSeconds();
    if (seconds < 60) {
      return seconds == 0 ? duration.toMillis() + "ms" : seconds + "s";
    }
    long minutes = seconds / 60;
    String secondsPart = seconds % 60 == 0 ? "" : seconds % 60 + "s";
    return minutes < 60
        ? minutes + "m" + secondsPart
        : minutes / 60 + "h" + minutes % 60 + "m" + secondsPart;
  }

  /** Formats a time in UTC, without fractions of a second. */
  public static String time(Instant time) {
    return time.truncatedTo(ChronoUnit.SECONDS).toString();
  }

  public static String count(long count, String noun) {
    return count + " " + noun + (count == 1 ? "" : "s");
  }

  /**
   * Joins the first items of a collection, as in "a, b and 3 more".
   *
   * @param maxShown how many of the items to show
   * @param total the size of the whole collection, which may exceed that of {@code items}
   */
  public static String firstOf(List<String> items, String separator, int maxShown, int total) {
    int shown = Math.min(items.size(), maxShown);
    String joined = String.join(separator, items.subList(0, shown));
    return total > shown ? joined + " and " + (total - shown) + " more" : joined;
  }

  /** Returns "about 2m left", or "time left unknown" if the lag is not shrinking. */
  public static String timeLeft(ReplicaLag lag) {
    if (lag.timeLeft().isEmpty()) {
      return "time left unknown";
    }
    return "about " + duration(lag.timeLeft().get()) + " left";
  }

  /** Returns "node 1" or "nodes 1, 2". */
  public static String nodes(Collection<Integer> ids) {
    return (ids.size() == 1 ? "node " : "nodes ")
        + ids.stream().map(String::valueOf).collect(Collectors.joining(", "));
  }

  static String set(Collection<Integer> ids) {
    return ids.stream().map(String::valueOf).collect(Collectors.joining(", ", "{", "}"));
  }
}
