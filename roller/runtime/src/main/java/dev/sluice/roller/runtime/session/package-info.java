// SPDX-License-Identifier: Apache-2.0
/**
 * Connects one command to a cluster. {@link dev.sluice.roller.runtime.session.RollSession} finds
 * the nodes and creates the clients. {@link dev.sluice.roller.runtime.session.RollPreview} plans,
 * {@link dev.sluice.roller.runtime.session.RollRunner} takes the locks and starts the loop, and
 * {@link dev.sluice.roller.runtime.session.OutsideStops} observes for those who stop nodes
 * themselves.
 */
@NullMarked
package dev.sluice.roller.runtime.session;

import org.jspecify.annotations.NullMarked;
