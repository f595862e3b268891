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

  private static final int LETTERS = 26;
  private static final int LONGEST_SEQUENCE = 18;

  /** Encodes the value, padded to at least {@code size} bytes. */
  public byte[] value(int size) {
    byte[] head = (producer + " " + sequence + " ").getBytes(US_ASCII);
    byte[] value = Arrays.copyOf(head, Math.max(size, head.length));
    Arrays.fill(value, head.length, value.length, padding(sequence));
    return value;
  }

  /** Returns one of a fixed set of keys that spread records over partitions. */
  public byte[] key() {
    return ("k" + sequence % 101).getBytes(US_ASCII);
  }

  /** Parses a value, or returns empty if it is corrupted. */
  public static Optional<RecordPayload> read(byte[] value) {
    int first = indexOfSpace(value, 0);
    int second = first < 0 ? -1 : indexOfSpace(value, first + 1);
    if (first < 1 || second <= first + 1 || second - first - 1 > LONGEST_SEQUENCE) {
      return Optional.empty();
    }
    long sequence = 0;
    for (int i = first + 1; i < second; i++) {
      int digit = value[i] - '0';
      if (digit < 0 || digit > 9) {
        return Optional.empty();
      }
      sequence = sequence * 10 + digit;
    }
    byte padding = padding(sequence);
    for (int i = second + 1; i < value.length; i++) {
      if (value[i] != padding) {
        return Optional.empty();
      }
    }
    return Optional.of(new RecordPayload(new String(value, 0, first, US_ASCII), sequence));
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
    return (byte) ('a' + sequence % LETTERS);
  }
}
