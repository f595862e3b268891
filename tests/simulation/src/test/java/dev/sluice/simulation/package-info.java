// SPDX-License-Identifier: Apache-2.0
/**
 * Infrastructure shared by the deterministic simulations in the subpackages.
 *
 * <p>A simulation runs on one thread in virtual time, so a seed produces the same run on every
 * machine. It first injects faults and checks safety, then stops the faults and checks liveness.
 * Each {@code Mutant} verifies that the invariants detect a specific bug.
 */
@NullMarked
package dev.sluice.simulation;

import org.jspecify.annotations.NullMarked;
