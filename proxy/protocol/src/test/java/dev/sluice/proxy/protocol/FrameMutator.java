// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.protocol;

import java.util.Arrays;
import java.util.random.RandomGenerator;

/** Corrupts frames with invalid lengths and with deleted, duplicated or foreign byte ranges. */
public final class FrameMutator {

  /** Boundary values for 32-bit lengths and counts. */
  private static final int[] LENGTHS = {
    -1, -2, 0, 1, 127, 128, 65_535, 65_536, 1 << 20, Integer.MAX_VALUE, Integer.MIN_VALUE
  };

  /** Boundary values for unsigned varints, including an overlong encoding. */
  private static final byte[][] VARINTS = {
    {0},
    {1},
    {(byte) 0x80, 1},
    {(byte) 0xFF, (byte) 0xFF, 3},
    {(byte) 0xFF, (byte) 0xFF, (byte) 0xFF, (byte) 0xFF, 7},
    {(byte) 0xFF, (byte) 0xFF, (byte) 0xFF, (byte) 0xFF, 15},
    {(byte) 0x80, (byte) 0x80, (byte) 0x80, (byte) 0x80, (byte) 0x80, 1},
  };

  private static final int MAX_SPLICE_BYTES = 64;

  private static final int MAX_MUTATIONS = 4;

  private final RandomGenerator random;

  public FrameMutator(RandomGenerator random) {
    this.random = random;
  }

  /**
   * Applies a few mutations. Usually corrects the length prefix so that parsers reach the body.
   *
   * @param donor the source of foreign bytes
   */
  public byte[] mutate(byte[] frame, byte[] donor) {
    var mutated = frame;
    for (int remaining = 1 + random.nextInt(MAX_MUTATIONS); remaining > 0; remaining--) {
      mutated = mutateOnce(mutated, donor);
    }
    if (random.nextInt(4) > 0 && mutated.length >= Integer.BYTES) {
      mutated = mutated.clone();
      writeInt(mutated, 0, mutated.length - Integer.BYTES);
    }
    return mutated;
  }

  private byte[] mutateOnce(byte[] frame, byte[] donor) {
    if (frame.length == 0) {
      return donor.clone();
    }
    int index = random.nextInt(frame.length);
    int count = Math.min(frame.length - index, 1 + random.nextInt(MAX_SPLICE_BYTES));
    return switch (random.nextInt(8)) {
      case 0 -> splice(frame, index, 1, new byte[] {(byte) random.nextInt()});
      case 1 ->
          splice(frame, index, 1, new byte[] {(byte) (frame[index] ^ (1 << random.nextInt(8)))});
      case 2 -> splice(frame, index, Integer.BYTES, randomLength(frame.length));
      case 3 -> splice(frame, index, 1, VARINTS[random.nextInt(VARINTS.length)]);
      case 4 -> splice(frame, index, count, new byte[0]);
      case 5 -> splice(frame, index, 0, Arrays.copyOfRange(frame, index, index + count));
      case 6 -> splice(frame, index, count, randomSlice(donor));
      default -> Arrays.copyOf(frame, index);
    };
  }

  private byte[] randomLength(int bytes) {
    int choice = random.nextInt(LENGTHS.length + 2);
    var length = new byte[Integer.BYTES];
    writeInt(
        length, 0, choice < LENGTHS.length ? LENGTHS[choice] : bytes + choice - LENGTHS.length);
    return length;
  }

  private byte[] randomSlice(byte[] source) {
    if (source.length == 0) {
      return source;
    }
    int from = random.nextInt(source.length);
    return Arrays.copyOfRange(source, from, Math.min(source.length, from + MAX_SPLICE_BYTES));
  }

  private static byte[] splice(byte[] frame, int index, int count, byte[] replacement) {
    int after = Math.min(frame.length, index + count);
    var mutated = new byte[frame.length - (after - index) + replacement.length];
    System.arraycopy(frame, 0, mutated, 0, index);
    System.arraycopy(replacement, 0, mutated, index, replacement.length);
    System.arraycopy(frame, after, mutated, index + replacement.length, frame.length - after);
    return mutated;
  }

  private static void writeInt(byte[] target, int index, int value) {
    for (int i = 0; i < Integer.BYTES; i++) {
      target[index + i] = (byte) (value >>> ((Integer.BYTES - 1 - i) * Byte.SIZE));
    }
  }
}
