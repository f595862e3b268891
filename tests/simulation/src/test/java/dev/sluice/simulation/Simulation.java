// SPDX-License-Identifier: Apache-2.0
package dev.sluice.simulation;

/** A single run whose behavior is determined by a seed. */
public interface Simulation {

  /**
   * Runs to completion.
   *
   * @throws InvariantViolation at the first violated invariant
   */
  void run();

  Trace trace();
}
