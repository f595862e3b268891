// SPDX-License-Identifier: Apache-2.0
package dev.sluice.audit.ledger;

import java.util.BitSet;

/** A bit set of sequence numbers. Not thread-safe. */
final class SequenceSet {

  /** Limits a set to 12.5 MB, or 139 hours at 200 records per second. */
  static final int MAX_RECORDS = 100_000_000;

  private final BitSet bits = new BitSet();

  /** Adds a sequence number and returns whether it was absent. */
  boolean add(long sequence) {
    int bit = toIndex(sequence);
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

  boolean contains(long sequence) {
    return bits.get(toIndex(sequence));
  }

  long count(long from, long to) {
    return bits.get(clamp(from), clamp(to)).cardinality();
  }

  /** Counts the members in {@code [from, to)} that the other set lacks. */
  long countMissingFrom(SequenceSet other, long from, long to) {
    BitSet difference = bits.get(clamp(from), clamp(to));
    difference.andNot(other.bits.get(clamp(from), clamp(to)));
    return difference.cardinality();
  }

  SequenceSet copy() {
    var copy = new SequenceSet();
    copy.bits.or(bits);
    return copy;
  }

  static boolean isInRange(long sequence) {
    return sequence >= 0 && sequence < MAX_RECORDS;
  }

  private static int toIndex(long sequence) {
    if (!isInRange(sequence)) {
      throw new IllegalArgumentException(
          "Sequence number %d is not between 0 and %d. Reduce the duration or rate."
              .formatted(sequence, MAX_RECORDS - 1));
    }
    return (int) sequence;
  }

  private static int clamp(long sequence) {
    return Math.clamp(sequence, 0, MAX_RECORDS);
  }
}
