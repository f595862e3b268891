package dev.sluice.audit.ledger;

import java.util.BitSet;

/**
 * The offsets at which one client saw a producer's records, as one hashed bit for each pair of
 * sequence number and offset. Takes 1 MiB for any number of records. A collision can hide a
 * difference but never invents one; after a million records, about one in nine is hidden.
 * Thread-safe.
 */
final class OffsetFingerprints {

  private static final int HASH_BITS = 23;

  private final BitSet bits = new BitSet(1 << HASH_BITS);

  /** Ignores a negative offset, which means that the client does not know it. */
  synchronized void add(long sequence, long offset) {
    if (offset >= 0) {
      long hash = (sequence * 0x9E3779B97F4A7C15L + offset) * 0xBF58476D1CE4E5B9L;
      bits.set((int) (hash >>> (Long.SIZE - HASH_BITS)));
    }
  }

  /** Returns a lower bound of the number of pairs that the other set lacks. */
  long countMissingFrom(OffsetFingerprints other) {
    BitSet difference = copyBits();
    difference.andNot(other.copyBits());
    return difference.cardinality();
  }

  private synchronized BitSet copyBits() {
    return (BitSet) bits.clone();
  }
}
