package dev.sluice.protocol;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;

/**
 * Reads consecutive fields of a possibly incomplete request. When the input runs out, {@link
 * #starved} is set, {@link #at} points to the end of the missing field, and further reads do
 * nothing.
 */
final class FieldCursor {

  private static final ByteBuf NOTHING = Unpooled.EMPTY_BUFFER;

  private ByteBuf in = NOTHING;
  private int end;

  int at;
  boolean starved;
  boolean malformed;

  /** Starts reading a buffer, which stays referenced until {@link #finish()}. */
  void begin(ByteBuf from, int index, int to) {
    in = from;
    at = index;
    end = to;
    starved = false;
    malformed = false;
  }

  void finish() {
    in = NOTHING;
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
  void skipTags() {
    var start = at;
    for (var left = readUnsignedVarint(); left != 0 && going(); left--) {
      readUnsignedVarint();
      var size = readUnsignedVarint();
      if (size < 0 || size > RequestHeaderParser.MAX_HEADER_TAG_BYTES - (at - start) || left < 0) {
        malformed = true;
      }
      skip(size);
    }
  }

  short readShort() {
    skip(Short.BYTES);
    return going() ? in.getShort(at - Short.BYTES) : 0;
  }

  int readInt() {
    skip(Integer.BYTES);
    return going() ? in.getInt(at - Integer.BYTES) : 0;
  }

  int readUnsignedVarint() {
    var value = 0;
    for (var shift = 0; shift < 35; shift += 7) {
      skip(1);
      if (!going()) {
        return 0;
      }
      var next = in.getByte(at - 1);
      value |= (next & 0x7f) << shift;
      if (next >= 0) {
        return value;
      }
    }
    malformed = true;
    return 0;
  }

  void skip(int bytes) {
    if (going()) {
      at += bytes;
      starved = at > end;
    }
  }

  boolean going() {
    return !starved && !malformed;
  }
}
