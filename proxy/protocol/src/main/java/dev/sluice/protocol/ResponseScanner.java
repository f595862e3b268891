package dev.sluice.protocol;

import io.netty.buffer.ByteBuf;

/**
 * Executes a {@link ScanPlan} over a response that arrives in chunks. A chunk may end at any byte.
 * Does not allocate.
 */
final class ResponseScanner {

  private static final int LAST_VARINT_SHIFT = 28;

  private final int[] repeats = new int[ScanPlan.MAX_DEPTH];

  private short key;
  private short version;
  private int bodyBytes;

  private int left;
  private int at;
  private int pc;
  private int depth;
  private int skip;
  private int number;
  private int numberBits;

  void begin(short key, short version, int bodyBytes) {
    this.key = key;
    this.version = version;
    this.bodyBytes = bodyBytes;
    left = bodyBytes;
    pc = 0;
    depth = 0;
    skip = 0;
    number = 0;
    numberBits = 0;
  }

  /** Returns the number of response bytes not yet scanned. */
  int left() {
    return left;
  }

  /**
   * Scans the next chunk.
   *
   * @return the index of the target field, or {@code to} if it does not start in this chunk
   */
  int walk(ScanPlan program, ByteBuf in, int from, int to) throws MalformedFrameException {
    at = from;
    go(program, in, to);
    if (left == 0) {
      throw malformed("an end before the field that all have");
    }
    return at;
  }

  MalformedFrameException malformed(String found) {
    return new MalformedFrameException(
        key, version, found + " at byte " + (bodyBytes - left) + " of " + bodyBytes);
  }

  /** Advances to the end of the chunk or the target field. */
  private void go(ScanPlan program, ByteBuf in, int to) throws MalformedFrameException {
    while (true) {
      var step = Math.min(skip, to - at);
      consume(step);
      skip -= step;
      var operation = program.operation(pc);
      if (skip > 0 || operation == ScanPlan.HERE) {
        return;
      }
      var argument = program.argument(pc);
      if (operation == ScanPlan.SKIP) {
        skip(argument);
        pc += 2;
      } else if (operation == ScanPlan.NEXT) {
        repeats[depth - 1]--;
        if (repeats[depth - 1] > 0) {
          pc = argument;
        } else {
          depth--;
          pc += 2;
        }
      } else if (operation == ScanPlan.PLAIN) {
        passPlain(in, to, argument, program.argument(pc + 2));
        pc += 4;
      } else if (at == to) {
        return;
      } else if (operation == ScanPlan.OPTIONAL) {
        pc = in.getByte(at) < 0 ? argument : pc + 2;
        consume(1);
      } else if (readNumber(operation, in, to)) {
        obey(operation, argument, number);
        number = 0;
        numberBits = 0;
      }
    }
  }

  /** Fast path that reads once per array element instead of once per field. */
  private void passPlain(ByteBuf in, int to, int bytes, int empty) {
    var times = repeats[depth - 1];
    var next = at;
    while (times > 1
        && to - next >= bytes
        && (in.getInt(next + bytes - Integer.BYTES) & empty) == 0) {
      next += bytes;
      times--;
    }
    repeats[depth - 1] = times;
    consume(next - at);
  }

  private void obey(int operation, int argument, int value) throws MalformedFrameException {
    switch (operation) {
      case ScanPlan.BYTES -> {
        skip(value == 0 ? 0 : value - 1);
        pc += 2;
      }
      case ScanPlan.BYTES_16, ScanPlan.BYTES_32 -> {
        skip(value == -1 ? 0 : value);
        pc += 2;
      }
      case ScanPlan.SIZE -> {
        skip(value);
        pc += 2;
      }
      case ScanPlan.TAG -> pc += 2;
      case ScanPlan.ARRAY -> repeat(value == 0 ? 0 : value - 1, argument);
      case ScanPlan.ARRAY_32 -> repeat(value == -1 ? 0 : value, argument);
      case ScanPlan.TAGS -> repeat(value, argument);
      default -> throw new IllegalStateException("expected an operation, found " + operation);
    }
  }

  private void skip(int bytes) throws MalformedFrameException {
    if (bytes < 0 || bytes > left) {
      throw malformed("a field of " + Integer.toUnsignedString(bytes) + " bytes");
    }
    skip = bytes;
  }

  /** Every element takes at least one byte, which limits the valid count. */
  private void repeat(int times, int behind) throws MalformedFrameException {
    if (times < 0 || times > left) {
      throw malformed("an array of " + Integer.toUnsignedString(times));
    }
    if (times == 0) {
      pc = behind;
      return;
    }
    repeats[depth++] = times;
    pc += 2;
  }

  /** Continues reading a number that may span chunks and returns whether it is complete. */
  private boolean readNumber(int operation, ByteBuf in, int to) throws MalformedFrameException {
    return switch (operation) {
      case ScanPlan.BYTES_16 -> readFixed(Short.SIZE, in, to);
      case ScanPlan.BYTES_32, ScanPlan.ARRAY_32 -> readFixed(Integer.SIZE, in, to);
      default -> readVarint(in, to);
    };
  }

  private boolean readFixed(int bits, ByteBuf in, int to) {
    while (at < to && numberBits < bits) {
      number = (number << Byte.SIZE) | (in.getByte(at) & 0xff);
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
    while (at < to) {
      var next = in.getByte(at);
      consume(1);
      number |= (next & 0x7f) << numberBits;
      if (next >= 0) {
        return true;
      }
      numberBits += 7;
      if (numberBits > LAST_VARINT_SHIFT) {
        throw malformed("a number of more than five bytes");
      }
    }
    return false;
  }

  private void consume(int bytes) {
    at += bytes;
    left -= bytes;
  }
}
