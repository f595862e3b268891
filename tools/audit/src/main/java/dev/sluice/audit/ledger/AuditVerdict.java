// SPDX-License-Identifier: Apache-2.0
package dev.sluice.audit.ledger;

import java.util.List;

/**
 * The result of checking an audit report against its thresholds.
 *
 * @param violations the threshold violations; empty if the audit passed
 * @param ignoredDuringWarmup the incidents that were not counted because they occurred during
 *     warm-up
 */
public record AuditVerdict(List<String> violations, List<String> ignoredDuringWarmup) {

  public AuditVerdict {
    violations = List.copyOf(violations);
    ignoredDuringWarmup = List.copyOf(ignoredDuringWarmup);
  }

  public boolean passed() {
    return violations.isEmpty();
  }
}
