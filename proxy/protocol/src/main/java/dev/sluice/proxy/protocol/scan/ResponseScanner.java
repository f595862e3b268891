// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.protocol.scan;

import dev.sluice.proxy.protocol.MalformedFrameException;
import io.netty.buffer.ByteBuf;

/**
 * Executes a {@link ScanPlan} over a response that arrives in chunks. A chunk may end at any byte.
 * Does not allocate.
 */
public final class ResponseScanner {

  private static final int LAST_VARINT_SHIFT = 28;

  private final int[] loopCounters = new int[ScanPlan.MAX_DEPTH];
  private final ErrorCodeListener errors;

  private short key;
  private short version;
  private int bodyBytes;

  private int remaining;
  private int position;
  private int pc;
  private int depth;
  private int bytesToSkip;
  private int number;
  private int numberBits;

  public ResponseScanner(ErrorCodeListener errors) {
    this.errors = errors;
  }

  public void start(short key, short version, int bodyBytes) {
    this.key = key;
    this.version = version;
    this.bodyBytes = bodyBytes;
    remaining = bodyBytes;
    pc = 0;
    depth = 0;
    bytesToSkip = 0;
    number = 0;
    numberBits = 0;
  }

  /** Returns the number of response bytes not yet scanned. */
  public int remaining() {
    return remaining;
  }

  /**
   * Scans the next chunk.
   *
   * @return the index of the target field, or {@code to} if it does not start in this chunk
   */
  public int scan(ScanPlan plan, ByteBuf in, int from, int to) throws MalformedFrameException {
    advance(plan, in, from, to);
    if (remaining == 0) {
      throw malformed("missing required field");
    }
    return position;
  }

  public MalformedFrameException malformed(String detail) {
    return new MalformedFrameException(
        key, version, detail + " at byte " + (bodyBytes - remaining) + " of " + bodyBytes);
  }

  /** Advances to the end of the chunk or the target field. */
  void advance(ScanPlan plan, ByteBuf in, int from, int to) throws MalformedFrameException {
    position = from;
    while (true) {
      var skipped = Math.min(bytesToSkip, to - position);
      consume(skipped);
      bytesToSkip -= skipped;
      var opcode = plan.opcode(pc);
      if (bytesToSkip > 0 || opcode == ScanPlan.TARGET) {
        return;
      }
      var argument = plan.argument(pc);
      if (opcode == ScanPlan.SKIP) {
        skip(argument);
        pc += 2;
      } else if (opcode == ScanPlan.END_LOOP) {
        loopCounters[depth - 1]--;
        if (loopCounters[depth - 1] > 0) {
          pc = argument;
        } else {
          depth--;
          pc += 2;
        }
      } else if (opcode == ScanPlan.SKIP_SIMPLE_ELEMENTS) {
        skipSimpleElements(in, to, plan.layout(argument));
        pc += 2;
      } else if (position == to) {
        return;
      } else if (opcode == ScanPlan.NULLABLE_STRUCT) {
        pc = in.getByte(position) < 0 ? argument : pc + 2;
        consume(1);
      } else if (readNumber(opcode, in, to)) {
        execute(opcode, argument, number);
        number = 0;
        numberBits = 0;
      }
    }
  }

  private void skipSimpleElements(ByteBuf in, int to, ElementLayout layout) {
    var count = loopCounters[depth - 1];
    var next = position;
    while (count > 1) {
      var end = layout.findEnd(in, next, to);
      if (end == ElementLayout.NOT_SIMPLE) {
        break;
      }
      next = end;
      count--;
    }
    loopCounters[depth - 1] = count;
    consume(next - position);
  }

  private void execute(int opcode, int argument, int value) throws MalformedFrameException {
    switch (opcode) {
      case ScanPlan.COMPACT_BYTES -> {
        skip(value == 0 ? 0 : value - 1);
        pc += 2;
      }
      case ScanPlan.BYTES_16, ScanPlan.BYTES_32 -> {
        skip(value == -1 ? 0 : value);
        pc += 2;
      }
      case ScanPlan.TAG_DATA -> {
        skip(value);
        pc += 2;
      }
      case ScanPlan.ERROR_CODE -> {
        if (value != 0) {
          errors.onErrorCode((short) value);
        }
        pc += 2;
      }
      case ScanPlan.TAG -> pc += 2;
      case ScanPlan.COMPACT_ARRAY -> enterLoop(value == 0 ? 0 : value - 1, argument);
      case ScanPlan.ARRAY_32 -> enterLoop(value == -1 ? 0 : value, argument);
      case ScanPlan.TAGGED_FIELDS -> enterLoop(value, argument);
      default -> throw new IllegalStateException("Unknown opcode " + opcode);
    }
  }

  private void skip(int bytes) throws MalformedFrameException {
    if (bytes < 0 || bytes > remaining) {
      throw malformed("invalid field length " + Integer.toUnsignedString(bytes));
    }
    bytesToSkip = bytes;
  }

  /** Every element takes at least one byte, which limits the valid count. */
  private void enterLoop(int count, int exitPc) throws MalformedFrameException {
    if (count < 0 || count > remaining) {
      throw malformed("invalid array length " + Integer.toUnsignedString(count));
    }
    if (count == 0) {
      pc = exitPc;
      return;
    }
    loopCounters[depth++] = count;
    pc += 2;
  }

  /** Continues reading a number that may span chunks and returns whether it is complete. */
  private boolean readNumber(int opcode, ByteBuf in, int to) throws MalformedFrameException {
    return switch (opcode) {
      case ScanPlan.BYTES_16, ScanPlan.ERROR_CODE -> readFixed(Short.SIZE, in, to);
      case ScanPlan.BYTES_32, ScanPlan.ARRAY_32 -> readFixed(Integer.SIZE, in, to);
      default -> readVarint(in, to);
    };
  }

  private boolean readFixed(int bits, ByteBuf in, int to) {
    while (position < to && numberBits < bits) {
      number = (number << Byte.SIZE) | (in.getByte(position) & 0xff);
      numberBits += Byte.SIZE;
      consume(1);
    }
    if (numberBits < bits) {
      return false;
    }
    number = bits == Short.SIZE ? (short) number : number;
    return true;
  }

  private boolean readVarint(ByteBuf in, int to) throws MalformedFrameException {
    while (position < to) {
      var next = in.getByte(position);
      consume(1);
      number |= (next & 0x7f) << numberBits;
      if (next >= 0) {
        return true;
      }
      numberBits += 7;
      if (numberBits > LAST_VARINT_SHIFT) {
        throw malformed("varint longer than five bytes");
      }
    }
    return false;
  }

  private void consume(int bytes) {
    position += bytes;
    remaining -= bytes;
  }
}
