// SPDX-License-Identifier: Apache-2.0
/**
 * Restarts the nodes of a host together. {@link dev.sluice.roller.planner.host.HostGroups} decides
 * which nodes go together and when they are due, {@link dev.sluice.roller.planner.host.HostChecks}
 * puts them into a safe batch, and {@link dev.sluice.roller.planner.host.HostRestartInProgress}
 * orders their steps.
 */
@NullMarked
package dev.sluice.roller.planner.host;

import org.jspecify.annotations.NullMarked;
