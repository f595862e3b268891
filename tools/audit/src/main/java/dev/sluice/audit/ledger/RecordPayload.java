// SPDX-License-Identifier: Apache-2.0
package dev.sluice.audit.ledger;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.util.Arrays;
import java.util.Optional;

/**
 * The value of an audit record: {@code producer sequence padding} in ASCII, so that any client can
 * write it. The padding letter depends on the sequence number, which exposes corruption.
 *
 * @param producer the producer name, without spaces
 * @param sequence the producer's zero-based record number across all partitions
 */
public record RecordPayload(String producer, long sequence) {

  private static final int ALPHABET_SIZE = 26;
  private static final int MAX_SEQUENCE_DIGITS = 18;

  /** Encodes the value, padded to at least {@code size} bytes. */
  public byte[] value(int size) {
    byte[] header = (producer + " " + sequence + " ").getBytes(US_ASCII);
    byte[] value = Arrays.copyOf(header, Math.max(size, header.length));
    Arrays.fill(value, header.length, value.length, padding(sequence));
    return value;
  }

  /** Returns one of a fixed set of keys that spread records over partitions. */
  public byte[] key() {
    return ("k" + sequence % 101).getBytes(US_ASCII);
  }

  /** Parses a value, or returns empty if it is corrupted. */
  public static Optional<RecordPayload> parse(byte[] value) {
    int firstSpace = indexOfSpace(value, 0);
    int secondSpace = firstSpace < 0 ? -1 : indexOfSpace(value, firstSpace + 1);
    if (firstSpace < 1
        || secondSpace <= firstSpace + 1
        || secondSpace - firstSpace - 1 > MAX_SEQUENCE_DIGITS) {
      return Optional.empty();
    }
    long sequence = 0;
    for (int i = firstSpace + 1; i < secondSpace; i++) {
      int digit = value[i] - '0';
      if (digit < 0 || digit > 9) {
        return Optional.empty();
      }
      sequence = sequence * 10 + digit;
    }
    byte padding = padding(sequence);
    for (int i = secondSpace + 1; i < value.length; i++) {
      if (value[i] != padding) {
        return Optional.empty();
      }
    }
    return Optional.of(new RecordPayload(new String(value, 0, firstSpace, US_ASCII), sequence));
  }

  private static int indexOfSpace(byte[] value, int from) {
    for (int i = from; i < value.length; i++) {
      if (value[i] == ' ') {
        return i;
      }
    }
    return -1;
  }

  private static byte padding(long sequence) {
    return (byte) ('a' + sequence % ALPHABET_SIZE);
  }
}
