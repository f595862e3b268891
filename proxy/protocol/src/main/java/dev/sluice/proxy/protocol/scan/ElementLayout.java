// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.protocol.scan;

import io.netty.buffer.ByteBuf;

/**
 * The layout of an array element that the scanner can skip in one step. That matters for a response
 * with thousands of partitions, each of which would otherwise take a dozen instructions.
 *
 * <p>The parts follow each other in the order of the parameters. A Fetch partition has all of them,
 * with its aborted transactions as the array, and its records as the bytes.
 *
 * @param headBytes the size of the fixed-size fields at the start
 * @param errorCodeOffset where these fields have an error code to report, or {@link #NO_ERROR_CODE}
 * @param array the length prefix of an array
 * @param middleBytes the size of the fixed-size fields after the array
 * @param bytes the length prefix of a string, a byte array or a record set
 * @param tagged whether tagged fields end the element
 */
record ElementLayout(
    int headBytes,
    int errorCodeOffset,
    LengthPrefix array,
    int middleBytes,
    LengthPrefix bytes,
    boolean tagged) {

  static final int NO_ERROR_CODE = -1;

  /** The result of {@link #findEnd} for an element that must be scanned field by field. */
  static final int NOT_SIMPLE = -1;

  /** Enough for a length of 256 MiB. */
  private static final int MAX_VARINT_BYTES = 4;

  /** How a variable-size field states its length. */
  enum LengthPrefix {
    /** The element has no such field. */
    NONE,
    INT16,
    INT32,
    /** A varint that holds the length plus one, or 0 for null. */
    COMPACT
  }

  /**
   * Returns the end of the element that starts at an index. Returns {@link #NOT_SIMPLE} if the
   * element has an error, array elements or tagged fields, or may not end before {@code to}.
   */
  int findEnd(ByteBuf in, int start, int to) {
    if (to - start < headBytes + Integer.BYTES + middleBytes + MAX_VARINT_BYTES) {
      return NOT_SIMPLE;
    }
    if (errorCodeOffset != NO_ERROR_CODE && in.getShort(start + errorCodeOffset) != 0) {
      return NOT_SIMPLE;
    }
    int next = start + headBytes;
    if (array == LengthPrefix.COMPACT) {
      if (in.getUnsignedByte(next++) > 1) {
        return NOT_SIMPLE;
      }
    } else if (array == LengthPrefix.INT32) {
      int count = in.getInt(next);
      if (count != 0 && count != -1) {
        return NOT_SIMPLE;
      }
      next += Integer.BYTES;
    }
    int end = findEndOfBytes(in, next + middleBytes, to);
    if (end == NOT_SIMPLE || !tagged) {
      return end;
    }
    return end < to && in.getByte(end) == 0 ? end + 1 : NOT_SIMPLE;
  }

  private int findEndOfBytes(ByteBuf in, int start, int to) {
    int next = start;
    int length = 0;
    if (bytes == LengthPrefix.COMPACT) {
      byte part;
      do {
        if (next - start == MAX_VARINT_BYTES) {
          return NOT_SIMPLE;
        }
        part = in.getByte(next);
        length |= (part & 0x7f) << (7 * (next - start));
        next++;
      } while (part < 0);
      length--;
    } else if (bytes == LengthPrefix.INT32) {
      length = in.getInt(next);
      next += Integer.BYTES;
    } else if (bytes == LengthPrefix.INT16) {
      length = in.getShort(next);
      next += Short.BYTES;
    }
    if (length < -1 || length > to - next) {
      return NOT_SIMPLE;
    }
    return next + Math.max(0, length);
  }
}
