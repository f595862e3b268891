// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.snapshot;

/** Whether the operator has paused the roll. A pause delays every batch except a repair. */
public sealed interface Pause {

  Pause NONE = new None();

  /** The roll is not paused. */
  record None() implements Pause {}

  /**
   * The roll is paused.
   *
   * @param howToResume a sentence that tells the operator how to end the pause
   */
  record Requested(String howToResume) implements Pause {}

  /** The roll was not paused earlier, but the place that holds the request cannot be read now. */
  record Unknown() implements Pause {}
}
