// SPDX-License-Identifier: Apache-2.0
package dev.sluice.audit.ledger;

/** The phases of an audit, in order. */
public enum AuditPhase {
  /** Clients connect and groups form. Pauses are ignored. */
  WARM_UP,
  /** Steady load before the audited event. */
  BASELINE,
  /** From the event to the end of the run. */
  EVENT;

  /** Returns the name used in reports. */
  public String label() {
    return switch (this) {
      case WARM_UP -> "warm-up";
      case BASELINE -> "baseline";
      case EVENT -> "event";
    };
  }
}
