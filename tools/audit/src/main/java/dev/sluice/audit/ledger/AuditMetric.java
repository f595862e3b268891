// SPDX-License-Identifier: Apache-2.0
package dev.sluice.audit.ledger;

/** The quantities that an audit counts. */
public enum AuditMetric {
  SENT("sent", "sent"),
  ACKNOWLEDGED("acknowledged", "acked"),
  CONSUMED("consumed", "consumed"),
  /** Acknowledged but missing from the log or, for a consumer, in the log but never delivered. */
  LOST("lost", "lost"),
  /** Written or delivered more than once. */
  DUPLICATED("duplicated", "dup"),
  /** Received after a later record from the same producer and partition. */
  REORDERED("reordered", "reord"),
  /** Received with a different payload than was sent. */
  CORRUPTED("corrupted", "corr"),
  /** Exceptions thrown to the application or passed to a callback. */
  EXCEPTIONS("exceptions", "exc"),
  /** In-flight requests cancelled by a disconnect. */
  CANCELLED("cancelled", "canc"),
  WARNINGS("warnings", "warn"),
  ERRORS("errors", "err"),
  DISCONNECTS("disconnects", "disc"),
  REBOOTSTRAPS("rebootstraps", "reboot"),
  REBALANCES("rebalances", "rebal");

  private final String name;
  private final String column;

  AuditMetric(String name, String column) {
    this.name = name;
    this.column = column;
  }

  /**
   * Returns whether the metric counts records. Other metrics count client incidents, which are
   * ignored during warm-up because new topics and groups cause them anyway.
   */
  public boolean isDataMetric() {
    return switch (this) {
      case SENT, ACKNOWLEDGED, CONSUMED, LOST, DUPLICATED, REORDERED, CORRUPTED -> true;
      default -> false;
    };
  }

  /** Returns the name used in JSON output and command-line options. */
  public String label() {
    return name;
  }

  /** Returns the table column header. */
  public String column() {
    return column;
  }
}
