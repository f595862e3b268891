// SPDX-License-Identifier: Apache-2.0
/**
 * Gathers the evidence for the checks of a changed node, such as its listeners, its storage and a
 * canary client. The planner judges that evidence.
 */
@NullMarked
package dev.sluice.roller.runtime.observe.check;

import org.jspecify.annotations.NullMarked;
