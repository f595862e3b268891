// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.batching;

/** A symmetric bit matrix with an empty diagonal. A million entries take 125 KB. */
final class BitMatrix {

  final int wordsPerRow;
  private final long[] words;

  BitMatrix(int size) {
    wordsPerRow = (size + 63) >>> 6;
    words = new long[size * wordsPerRow];
  }

  void set(int row, int column) {
    if (row != column) {
      words[row * wordsPerRow + (column >>> 6)] |= 1L << column;
      words[column * wordsPerRow + (row >>> 6)] |= 1L << row;
    }
  }

  boolean get(int row, int column) {
    return (words[row * wordsPerRow + (column >>> 6)] & (1L << column)) != 0;
  }

  /** Returns the first set column of the row at or after the given column, or -1. */
  int nextSetBit(int row, int fromColumn) {
    int word = fromColumn >>> 6;
    if (word >= wordsPerRow) {
      return -1;
    }
    long bits = words[row * wordsPerRow + word] & (-1L << fromColumn);
    while (bits == 0) {
      if (++word == wordsPerRow) {
        return -1;
      }
      bits = words[row * wordsPerRow + word];
    }
    return (word << 6) + Long.numberOfTrailingZeros(bits);
  }

  int cardinality(int row) {
    int cardinality = 0;
    for (int word = row * wordsPerRow; word < (row + 1) * wordsPerRow; word++) {
      cardinality += Long.bitCount(words[word]);
    }
    return cardinality;
  }

  void copyFrom(BitMatrix source) {
    System.arraycopy(source.words, 0, words, 0, words.length);
  }
}
