// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.cluster;

import dev.sluice.proxy.lifecycle.TransitionResult;
import dev.sluice.proxy.runtime.drain.DrainReport;
import java.util.Optional;

/**
 * The result of an operator's command, which later operations do not change.
 *
 * @param result the transition that the command caused, or its rejection
 * @param status the status when the operation ended
 * @param drain the report of the command's own drain or switch, if it had one
 */
public record CommandOutcome(
    TransitionResult result, VirtualClusterStatus status, Optional<DrainReport> drain) {}
