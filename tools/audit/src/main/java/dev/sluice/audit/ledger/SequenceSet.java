package dev.sluice.audit.ledger;

import java.util.BitSet;

/** A bit set of sequence numbers. Not thread-safe. */
final class SequenceSet {

  /** Limits a set to 12.5 MB, or 139 hours at 200 records per second. */
  static final int MOST_RECORDS = 100_000_000;

  private final BitSet bits = new BitSet();

  /** Adds a sequence number and returns whether it was absent. */
  boolean add(long sequence) {
    int bit = checked(sequence);
    if (bits.get(bit)) {
      return false;
    }
    bits.set(bit);
    return true;
  }

  /** Returns the highest sequence number, or -1 if the set is empty. */
  long highest() {
    return bits.length() - 1L;
  }

  boolean has(long sequence) {
    return bits.get(checked(sequence));
  }

  long count(long from, long to) {
    return bits.get(bounded(from), bounded(to)).cardinality();
  }

  /** Counts the members in {@code [from, to)} that the other set lacks. */
  long countWithout(SequenceSet other, long from, long to) {
    BitSet mine = bits.get(bounded(from), bounded(to));
    mine.andNot(other.bits.get(bounded(from), bounded(to)));
    return mine.cardinality();
  }

  SequenceSet copy() {
    var copy = new SequenceSet();
    copy.bits.or(bits);
    return copy;
  }

  static boolean accepts(long sequence) {
    return sequence >= 0 && sequence < MOST_RECORDS;
  }

  private static int checked(long sequence) {
    if (!accepts(sequence)) {
      throw new IllegalArgumentException(
          "Expected a record number from 0 to %d, found %d; audit for a shorter time or at a lower rate"
              .formatted(MOST_RECORDS - 1, sequence));
    }
    return (int) sequence;
  }

  private static int bounded(long sequence) {
    return Math.clamp(sequence, 0, MOST_RECORDS);
  }
}
