// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.platform;

import dev.sluice.roller.planner.snapshot.NodeChecks.HookResult;
import dev.sluice.roller.runtime.model.RollNode;
import java.io.IOException;

/** The operator's own check of a changed node. Must be thread-safe and enforce its own timeout. */
@FunctionalInterface
public interface VerifyHook {

  /**
   * Checks a node, and may be called any number of times.
   *
   * @throws IOException with a user-facing message if the check cannot run
   */
  HookResult verify(RollNode node) throws IOException, InterruptedException;
}
