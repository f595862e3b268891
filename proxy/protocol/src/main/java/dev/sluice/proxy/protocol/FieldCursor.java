// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.protocol;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;

/**
 * Reads consecutive fields of a possibly incomplete request. When the input runs out, {@link
 * #underflow} is set, {@link #position} points to the end of the missing field, and further reads
 * do nothing.
 */
final class FieldCursor {

  private static final ByteBuf NO_BUFFER = Unpooled.EMPTY_BUFFER;

  private ByteBuf in = NO_BUFFER;
  private int end;

  int position;
  boolean underflow;
  boolean malformed;

  /** Starts reading a buffer, which stays referenced until {@link #detach()}. */
  void attach(ByteBuf buffer, int index, int endIndex) {
    in = buffer;
    position = index;
    end = endIndex;
    underflow = false;
    malformed = false;
  }

  void detach() {
    in = NO_BUFFER;
  }

  /** Skips a string with an int16 length, where -1 means null. */
  void skipString() {
    var length = readShort();
    if (length < -1) {
      malformed = true;
    }
    skip(Math.max(length, 0));
  }

  /** Skips a string with a varint length plus one, where 0 means null. */
  void skipCompactString() {
    var length = readUnsignedVarint() - 1;
    if (length > RequestHeaderParser.MAX_ID_BYTES || length < -1) {
      malformed = true;
    }
    skip(Math.max(length, 0));
  }

  /** Skips a tagged field section (KIP-482). */
  void skipTaggedFields() {
    var start = position;
    for (var remaining = readUnsignedVarint(); remaining != 0 && isValid(); remaining--) {
      readUnsignedVarint();
      var size = readUnsignedVarint();
      if (size < 0
          || size > RequestHeaderParser.MAX_HEADER_TAG_BYTES - (position - start)
          || remaining < 0) {
        malformed = true;
      }
      skip(size);
    }
  }

  short readShort() {
    skip(Short.BYTES);
    return isValid() ? in.getShort(position - Short.BYTES) : 0;
  }

  int readInt() {
    skip(Integer.BYTES);
    return isValid() ? in.getInt(position - Integer.BYTES) : 0;
  }

  int readUnsignedVarint() {
    var value = 0;
    for (var shift = 0; shift < 35; shift += 7) {
      skip(1);
      if (!isValid()) {
        return 0;
      }
      var next = in.getByte(position - 1);
      value |= (next & 0x7f) << shift;
      if (next >= 0) {
        return value;
      }
    }
    malformed = true;
    return 0;
  }

  void skip(int bytes) {
    if (isValid()) {
      position += bytes;
      underflow = position > end;
    }
  }

  boolean isValid() {
    return !underflow && !malformed;
  }
}
