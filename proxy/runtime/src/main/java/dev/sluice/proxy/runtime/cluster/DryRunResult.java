// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.cluster;

import java.util.List;
import java.util.Optional;

/** The result of a dry run on one virtual cluster. */
public sealed interface DryRunResult {

  /**
   * The operation would proceed.
   *
   * @param decision how the next generation would replace the serving one; empty if the virtual
   *     cluster would stop
   * @param warnings the permissions that clients would lose
   */
  record Planned(Optional<SwitchDecision> decision, ImpactPreview impact, List<String> warnings)
      implements DryRunResult {}

  /** The operation would be rejected or fail, without affecting any connection. */
  record Rejected(String message) implements DryRunResult {}
}
