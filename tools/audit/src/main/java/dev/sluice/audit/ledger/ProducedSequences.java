// SPDX-License-Identifier: Apache-2.0
package dev.sluice.audit.ledger;

import java.util.EnumMap;
import java.util.EnumSet;
import java.util.Map;

/** Tracks the sent and acknowledged sequence numbers of one producer. Thread-safe. */
public final class ProducedSequences {

  /** The number of latest records whose send time is kept. */
  static final int TIMED_RECORDS = 1 << 14;

  /** The first sequence number of each started phase. */
  private final Map<AuditPhase, Long> phaseStarts = new EnumMap<>(Map.of(AuditPhase.WARM_UP, 0L));

  private final SequenceSet acknowledged = new SequenceSet();
  private final long[] sendNanos = new long[TIMED_RECORDS];
  private final String producer;
  private long nextSequence;

  public ProducedSequences(String producer) {
    this.producer = producer;
  }

  public String producer() {
    return producer;
  }

  /** Attributes subsequent records to the given phase. */
  public synchronized void enterPhase(AuditPhase phase) {
    EnumSet.range(AuditPhase.WARM_UP, phase)
        .forEach(startedPhase -> phaseStarts.putIfAbsent(startedPhase, nextSequence));
  }

  /** Records that a record was passed to the producer. Calls may be in any order. */
  public synchronized void recordSent(long sequence) {
    if (!SequenceSet.isInRange(sequence)) {
      throw new IllegalArgumentException(
          "Sequence number %d is outside the limit of %d records per producer. Reduce the duration or rate."
              .formatted(sequence, SequenceSet.MAX_RECORDS));
    }
    nextSequence = Math.max(nextSequence, sequence + 1);
    sendNanos[(int) (sequence % TIMED_RECORDS)] = System.nanoTime();
  }

  /**
   * Returns how long ago a record was sent, in nanoseconds. The result is a lower bound for a
   * record that is not among the latest {@link #TIMED_RECORDS}, and zero for one that is not
   * reported yet.
   */
  synchronized long ageNanos(long sequence, long nowNanos) {
    if (sequence < 0 || sequence >= nextSequence) {
      return 0;
    }
    long timed = Math.max(sequence, nextSequence - TIMED_RECORDS);
    return nowNanos - sendNanos[(int) (timed % TIMED_RECORDS)];
  }

  /** Records an acknowledgement. */
  public synchronized void recordAcknowledged(long sequence) {
    acknowledged.add(sequence);
  }

  synchronized AuditPhase phaseOf(long sequence) {
    if (sequence >= startOf(AuditPhase.EVENT)) {
      return AuditPhase.EVENT;
    }
    return sequence >= startOf(AuditPhase.BASELINE) ? AuditPhase.BASELINE : AuditPhase.WARM_UP;
  }

  private long startOf(AuditPhase phase) {
    return phaseStarts.getOrDefault(phase, Long.MAX_VALUE);
  }

  synchronized long firstSequence(AuditPhase phase) {
    return Math.min(startOf(phase), nextSequence);
  }

  synchronized long endSequence(AuditPhase phase) {
    return switch (phase) {
      case WARM_UP -> firstSequence(AuditPhase.BASELINE);
      case BASELINE -> firstSequence(AuditPhase.EVENT);
      case EVENT -> nextSequence;
    };
  }

  /** Returns the number of records passed to the producer. */
  public synchronized long sentCount() {
    return nextSequence;
  }

  /** Returns the number of records sent after the highest acknowledged one. */
  public synchronized long lag() {
    return nextSequence - 1 - acknowledged.highest();
  }

  synchronized long acknowledgedCount(AuditPhase phase) {
    return acknowledged.count(firstSequence(phase), endSequence(phase));
  }

  /** Returns the number of acknowledged records missing from the verified topic contents. */
  public long countLost(ConsumedSequences verified) {
    return acknowledged().countMissingFrom(verified.sequences(), 0, SequenceSet.MAX_RECORDS);
  }

  synchronized SequenceSet acknowledged() {
    return acknowledged.copy();
  }
}
