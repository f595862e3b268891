// SPDX-License-Identifier: Apache-2.0
/**
 * Simulates a client, a broker and a proxy connection driven by the real quiesce state machine.
 *
 * <p>Half of the seeds inject no faults and require that the drain does not affect the client. The
 * others check each {@code QuiesceInvariant} under faults.
 */
@NullMarked
package dev.sluice.simulation.quiesce;

import org.jspecify.annotations.NullMarked;
