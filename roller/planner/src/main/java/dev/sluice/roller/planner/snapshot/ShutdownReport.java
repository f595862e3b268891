// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.snapshot;

import java.util.Optional;

/**
 * How a process that the roll stopped has ended.
 *
 * @param evidence the observation that shows it, as a clause that starts with "it"
 */
public record ShutdownReport(Outcome outcome, String evidence) {

  /** What the evidence shows. Each outcome overrules those before it. The names are journaled. */
  public enum Outcome {
    /** The broker gave up its leaderships, but may have been killed while it flushed its logs. */
    HANDED_OVER,
    /** The process exited by itself, after a handover if it was a broker. */
    CONTROLLED,
    /** The process was killed, or exited without a handover. */
    UNCONTROLLED
  }

  public static ShutdownReport handedOver() {
    return new ShutdownReport(Outcome.HANDED_OVER, "it handed over its partitions");
  }

  public static ShutdownReport controlled(String evidence) {
    return new ShutdownReport(Outcome.CONTROLLED, evidence);
  }

  public static ShutdownReport uncontrolled(String evidence) {
    return new ShutdownReport(Outcome.UNCONTROLLED, evidence);
  }

  /** Combines two reports of one shutdown. The outcome does not depend on their order. */
  public static Optional<ShutdownReport> combine(
      Optional<ShutdownReport> first, Optional<ShutdownReport> second) {
    if (first.isEmpty()) {
      return second;
    }
    boolean overruled =
        second.isPresent() && second.get().outcome.compareTo(first.get().outcome) > 0;
    return overruled ? second : first;
  }

  public boolean isUncontrolled() {
    return outcome == Outcome.UNCONTROLLED;
  }
}
