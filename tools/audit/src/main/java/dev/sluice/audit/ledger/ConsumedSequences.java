package dev.sluice.audit.ledger;

import java.util.HashMap;
import java.util.Map;

/** Tracks the sequence numbers that one consumer received from one producer. Thread-safe. */
public final class ConsumedSequences {

  private final ProducedSequences written;
  private final SequenceSet seen = new SequenceSet();

  private final Map<Integer, Long> highest = new HashMap<>();

  private final AuditCounters faults = new AuditCounters();
  private AuditPhase now = AuditPhase.WARMING;

  public ConsumedSequences(ProducedSequences written) {
    this.written = written;
  }

  /** Attributes subsequent corrupted records to the given phase. */
  public synchronized void enter(AuditPhase window) {
    now = window;
  }

  /**
   * Records a consumed value. It counts as corrupted unless it is a valid payload from the
   * producer.
   */
  public synchronized void saw(int partition, byte[] value) {
    RecordPayload.read(value)
        .filter(stamp -> stamp.producer().equals(written.producer()))
        .filter(stamp -> SequenceSet.accepts(stamp.sequence()))
        .ifPresentOrElse(stamp -> saw(partition, stamp.sequence()), this::corrupted);
  }

  /** Records the sequence number of an intact record. */
  public synchronized void saw(int partition, long sequence) {
    AuditPhase window = written.windowOf(sequence);
    if (!seen.add(sequence)) {
      faults.add(AuditMetric.DUPLICATED, window);
      return;
    }
    long before = highest.getOrDefault(partition, -1L);
    if (sequence < before) {
      faults.add(AuditMetric.REORDERED, window);
    } else {
      highest.put(partition, sequence);
    }
  }

  /** Counts a corrupted record. */
  public synchronized void corrupted() {
    faults.add(AuditMetric.CORRUPTED, now);
  }

  /** Returns the number of distinct records consumed. */
  public synchronized long count() {
    return seen.count(0, SequenceSet.MOST_RECORDS);
  }

  /** Returns the number of records sent after the highest one consumed. */
  public long behind() {
    long sent = written.sent();
    synchronized (this) {
      return sent - 1 - seen.highest();
    }
  }

  /** Returns the number of verified records that were not consumed. */
  public long missing(ConsumedSequences witness) {
    SequenceSet there = witness.seen();
    return there.countWithout(seen(), 0, SequenceSet.MOST_RECORDS);
  }

  synchronized SequenceSet seen() {
    return seen.copy();
  }

  synchronized long faults(AuditMetric measure, AuditPhase window) {
    return faults.count(measure, window);
  }

  ProducedSequences written() {
    return written;
  }
}
