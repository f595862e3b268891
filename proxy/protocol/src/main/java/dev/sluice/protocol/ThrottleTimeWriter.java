package dev.sluice.protocol;

import io.netty.buffer.ByteBuf;
import org.jspecify.annotations.Nullable;

/**
 * Overwrites the throttle time of a streamed response in place. A longer throttle time set by the
 * broker is preserved.
 *
 * <p>Nothing is buffered or allocated: the field is big-endian, so the greater value can be chosen
 * byte by byte across chunks.
 *
 * <p>Call {@link #begin}, then pass each chunk to {@link #feed} before forwarding it, until {@link
 * #stamped}. Apply this writer before {@link NodeEndpointsRewriter}.
 *
 * <p>Not thread-safe; use one instance per connection.
 */
public final class ThrottleTimeWriter {

  private final ResponseScanner walk = new ResponseScanner();

  private @Nullable ScanPlan program;
  private int left;
  private int millis;

  private boolean reached;
  private int written;
  private int order;
  private int result;

  /**
   * Starts a response, discarding any unfinished one.
   *
   * @param version the request version, for which {@link ThrottleSupport#carried} must be true
   * @param bodyBytes the response size without the length prefix
   * @param throttleMillis the minimum throttle time; not negative
   */
  public void begin(short key, short version, int bodyBytes, int throttleMillis) {
    var way = ThrottleSupport.program(key, version);
    if (way == null || throttleMillis < 0) {
      throw new IllegalArgumentException(
          "expected a response with a throttle time, and a time of at least 0 ms, found "
              + (ApiRegistry.name(key) + " version " + version + " and " + throttleMillis + " ms"));
    }
    program = way;
    walk.begin(key, version, bodyBytes);
    left = bodyBytes;
    millis = throttleMillis;
    reached = false;
    written = 0;
    order = 0;
    result = 0;
  }

  /**
   * Processes the next chunk of the response without moving buffer indexes.
   *
   * @param in the buffer, which is modified and must not be shared
   * @param from the index of the first byte
   * @param to the exclusive end of the chunk, which must lie within this response
   * @throws MalformedFrameException if the response cannot be parsed up to the field; close both
   *     connections
   */
  public void feed(ByteBuf in, int from, int to) throws MalformedFrameException {
    if (program == null || to - from > left) {
      throw new IllegalStateException(
          "expected at most " + left + " bytes of the response begun, found " + (to - from));
    }
    left -= to - from;
    var at = from;
    if (!reached) {
      at = walk.walk(program, in, from, to);
      reached = at < to;
      if (reached && walk.left() < Integer.BYTES) {
        throw walk.malformed("an end within the throttle time");
      }
    }
    while (at < to && written < Integer.BYTES) {
      stampByte(in, at);
      at++;
    }
  }

  /** Returns whether the field has been written, after which further chunks can be skipped. */
  public boolean stamped() {
    return written == Integer.BYTES;
  }

  /** Returns the throttle time that the client receives. Valid once the field has been written. */
  public int throttleMillis() {
    return result;
  }

  private void stampByte(ByteBuf in, int at) {
    var ours = (byte) (millis >>> (Integer.SIZE - Byte.SIZE * (written + 1)));
    var theirs = in.getByte(at);
    if (order == 0) {
      // Only the first byte is signed. A negative throttle time is overwritten.
      order = written == 0 ? Byte.compare(ours, theirs) : Byte.compareUnsigned(ours, theirs);
    }
    var greater = order > 0 ? ours : theirs;
    in.setByte(at, greater);
    result = (result << Byte.SIZE) | (greater & 0xff);
    written++;
  }
}
