// SPDX-License-Identifier: Apache-2.0
/**
 * Tracks produced and consumed records and computes the audit's verdict. Uses no Kafka client,
 * clock or thread.
 *
 * <p>Each record carries its producer's name and a sequence number, and each ledger stores one bit
 * per record. A producer has lost a record if it was acknowledged but is not in the topic. A
 * consumer has lost a record if it is in the topic but was never delivered.
 *
 * <p>Results are grouped by {@link dev.sluice.audit.ledger.AuditPhase} and checked against {@link
 * dev.sluice.audit.ledger.AuditThresholds}.
 */
@NullMarked
package dev.sluice.audit.ledger;

import org.jspecify.annotations.NullMarked;
