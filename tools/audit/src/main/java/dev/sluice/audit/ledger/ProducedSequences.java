package dev.sluice.audit.ledger;

import java.util.EnumMap;
import java.util.EnumSet;
import java.util.Map;

/** Tracks the sent and acknowledged sequence numbers of one producer. Thread-safe. */
public final class ProducedSequences {

  /** The first sequence number of each started phase. */
  private final Map<AuditPhase, Long> starts = new EnumMap<>(Map.of(AuditPhase.WARMING, 0L));

  private final SequenceSet acknowledged = new SequenceSet();
  private final String producer;
  private long next;

  public ProducedSequences(String producer) {
    this.producer = producer;
  }

  public String producer() {
    return producer;
  }

  /** Attributes subsequent records to the given phase. */
  public synchronized void enter(AuditPhase window) {
    EnumSet.range(AuditPhase.WARMING, window).forEach(begun -> starts.putIfAbsent(begun, next));
  }

  /** Records that a record was passed to the producer. Calls may be in any order. */
  public synchronized void sent(long sequence) {
    if (!SequenceSet.accepts(sequence)) {
      throw new IllegalArgumentException(
          "Expected fewer than %d records of one producer, found number %d; audit for a shorter time or at a lower rate"
              .formatted(SequenceSet.MOST_RECORDS, sequence));
    }
    next = Math.max(next, sequence + 1);
  }

  /** Records an acknowledgement. */
  public synchronized void acknowledged(long sequence) {
    acknowledged.add(sequence);
  }

  synchronized AuditPhase windowOf(long sequence) {
    if (sequence >= startOf(AuditPhase.EVENT)) {
      return AuditPhase.EVENT;
    }
    return sequence >= startOf(AuditPhase.BASELINE) ? AuditPhase.BASELINE : AuditPhase.WARMING;
  }

  private long startOf(AuditPhase window) {
    return starts.getOrDefault(window, Long.MAX_VALUE);
  }

  synchronized long firstOf(AuditPhase window) {
    return Math.min(startOf(window), next);
  }

  synchronized long endOf(AuditPhase window) {
    return switch (window) {
      case WARMING -> firstOf(AuditPhase.BASELINE);
      case BASELINE -> firstOf(AuditPhase.EVENT);
      case EVENT -> next;
    };
  }

  /** Returns the number of records passed to the producer. */
  public synchronized long sent() {
    return next;
  }

  /** Returns the number of records sent after the highest acknowledged one. */
  public synchronized long unanswered() {
    return next - 1 - acknowledged.highest();
  }

  synchronized long acknowledged(AuditPhase window) {
    return acknowledged.count(firstOf(window), endOf(window));
  }

  /** Returns the number of acknowledged records missing from the verified topic contents. */
  public long acknowledgedWithout(ConsumedSequences witness) {
    return acknowledged().countWithout(witness.seen(), 0, SequenceSet.MOST_RECORDS);
  }

  synchronized SequenceSet acknowledged() {
    return acknowledged.copy();
  }
}
