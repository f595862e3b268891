// SPDX-License-Identifier: Apache-2.0
package dev.sluice.audit.ledger;

import java.util.HashMap;
import java.util.Map;
import java.util.OptionalLong;

/** Tracks the sequence numbers that one consumer received from one producer. Thread-safe. */
public final class ConsumedSequences {

  private final ProducedSequences produced;
  private final SequenceSet sequences = new SequenceSet();

  private final Map<Integer, Long> highestByPartition = new HashMap<>();

  private final AuditCounters faults = new AuditCounters();
  private AuditPhase currentPhase = AuditPhase.WARM_UP;

  public ConsumedSequences(ProducedSequences produced) {
    this.produced = produced;
  }

  /** Attributes subsequent corrupted records to the given phase. */
  public synchronized void enterPhase(AuditPhase phase) {
    currentPhase = phase;
  }

  /**
   * Records a consumed value. It counts as corrupted unless it is a valid payload from the
   * producer.
   *
   * @return the record's sequence number, or empty for a duplicate or a corrupted record
   */
  public synchronized OptionalLong recordConsumed(int partition, byte[] value) {
    var sequence =
        RecordPayload.parse(value)
            .filter(payload -> payload.producer().equals(produced.producer()))
            .map(RecordPayload::sequence)
            .filter(SequenceSet::isInRange);
    if (sequence.isEmpty()) {
      recordCorrupted();
      return OptionalLong.empty();
    }
    return recordConsumed(partition, sequence.get())
        ? OptionalLong.of(sequence.get())
        : OptionalLong.empty();
  }

  /** Records the sequence number of an intact record, and returns false for a duplicate. */
  public synchronized boolean recordConsumed(int partition, long sequence) {
    AuditPhase phase = produced.phaseOf(sequence);
    if (!sequences.add(sequence)) {
      faults.increment(AuditMetric.DUPLICATED, phase);
      return false;
    }
    long highest = highestByPartition.getOrDefault(partition, -1L);
    if (sequence < highest) {
      faults.increment(AuditMetric.REORDERED, phase);
    } else {
      highestByPartition.put(partition, sequence);
    }
    return true;
  }

  /** Counts a corrupted record. */
  public synchronized void recordCorrupted() {
    faults.increment(AuditMetric.CORRUPTED, currentPhase);
  }

  /** Returns the number of distinct records consumed. */
  public synchronized long count() {
    return sequences.count(0, SequenceSet.MAX_RECORDS);
  }

  /** Returns the number of records sent after the highest one consumed. */
  public long lag() {
    long sent = produced.sentCount();
    synchronized (this) {
      return sent - 1 - sequences.highest();
    }
  }

  /** Returns the number of verified records that were not consumed. */
  public long countMissing(ConsumedSequences verified) {
    SequenceSet expected = verified.sequences();
    return expected.countMissingFrom(sequences(), 0, SequenceSet.MAX_RECORDS);
  }

  synchronized SequenceSet sequences() {
    return sequences.copy();
  }

  synchronized long faultCount(AuditMetric metric, AuditPhase phase) {
    return faults.count(metric, phase);
  }

  ProducedSequences produced() {
    return produced;
  }
}
