// SPDX-License-Identifier: Apache-2.0
/**
 * Simulates a rolling restart of a Kafka cluster using the real planner.
 *
 * <p>Nodes crash, ISRs change and the quorum loses its leader. The roller sees stale or incomplete
 * observations and may itself crash. {@code RollInvariantChecker} checks every action against the
 * cluster's true state, and {@code RollOutcomeChecker} every claim that a node or a roll is done.
 */
@NullMarked
package dev.sluice.simulation.roll;

import org.jspecify.annotations.NullMarked;
