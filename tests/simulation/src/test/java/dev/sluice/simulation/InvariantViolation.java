// SPDX-License-Identifier: Apache-2.0
package dev.sluice.simulation;

/** Thrown when a simulation violates an invariant. */
public final class InvariantViolation extends RuntimeException {

  private static final long serialVersionUID = 1L;

  private final String invariant;

  public InvariantViolation(String invariant, String details) {
    super("Invariant " + invariant + " violated: " + details);
    this.invariant = invariant;
  }

  /** Returns the name of the violated invariant. */
  public String invariant() {
    return invariant;
  }
}
