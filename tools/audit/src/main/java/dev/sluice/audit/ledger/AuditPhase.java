package dev.sluice.audit.ledger;

/** The phases of an audit, in order. */
public enum AuditPhase {
  /** Clients connect and groups form. Pauses are ignored. */
  WARMING,
  /** Steady load before the audited event. */
  BASELINE,
  /** From the event to the end of the run. */
  EVENT;

  /** Returns the name used in reports. */
  public String shown() {
    return switch (this) {
      case WARMING -> "warm-up";
      case BASELINE -> "baseline";
      case EVENT -> "event";
    };
  }
}
