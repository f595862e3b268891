// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.filterchain;

import dev.sluice.proxy.filter.api.FetchResponsePatch;
import dev.sluice.proxy.protocol.MalformedFrameException;
import dev.sluice.proxy.runtime.config.FilterConfig;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.List;
import org.apache.kafka.common.protocol.ApiKeys;

/**
 * Applies the filters' {@link FetchResponsePatch}es to one Fetch response of version 4 or later, in
 * place and while it streams.
 *
 * <p>Each {@link Step} handles a few fields and needs them in one piece. If a chunk ends within a
 * step, {@link #patch} stops before it, and the caller passes those bytes again with the next ones.
 * Everything after the session ID passes unread.
 *
 * <p>Not thread-safe.
 */
public final class FetchResponsePatcher {

  /** A patch, and the filter to blame if it throws. */
  record Patch(FilterConfig filter, FetchResponsePatch patch) {}

  private enum Step {
    HEADER,
    TAG_COUNT,
    TAG,
    SESSION_ID,
    DONE
  }

  private static final int SESSION_VERSION = 7;
  private static final int FLEXIBLE_VERSION = 12;
  private static final int MAX_VARINT_BYTES = 5;

  private final List<Patch> patches;
  private final short version;
  private final boolean flexible;

  private Step step;

  /** The bytes of the frame from {@link #position} on. */
  private long remaining;

  private long bytesToSkip;
  private int neededBytes;
  private int tags;

  /** The chunk, during {@link #patch}. */
  private ByteBuf in = Unpooled.EMPTY_BUFFER;

  private int position;
  private int end;

  /** The index of the next field of the current step. */
  private int cursor;

  /**
   * Creates a patcher.
   *
   * @param patches in the order in which they apply
   * @param frameBytes the size of the response, including its length prefix
   */
  FetchResponsePatcher(List<Patch> patches, short version, long frameBytes) {
    this.patches = patches;
    this.version = version;
    this.flexible = version >= FLEXIBLE_VERSION;
    this.remaining = frameBytes;
    this.step = version >= SESSION_VERSION ? Step.HEADER : Step.DONE;
  }

  /**
   * Patches the next bytes of the frame, without moving buffer indexes.
   *
   * @param chunk a buffer that is modified and must not be shared
   * @param to the exclusive end of the bytes, which must lie within the frame
   * @return the index up to which they are final. The next call must start with the rest, and makes
   *     progress only with at least {@link #neededBytes}.
   * @throws FilterException if a patch throws
   */
  public int patch(ByteBuf chunk, int from, int to) throws MalformedFrameException {
    in = chunk;
    position = from;
    end = to;
    try {
      while (step != Step.DONE) {
        int skipped = (int) Math.min(bytesToSkip, end - position);
        bytesToSkip -= skipped;
        advance(skipped);
        cursor = position;
        if (bytesToSkip > 0 || !tryStep()) {
          return position;
        }
        advance(cursor - position);
        if (bytesToSkip < 0 || bytesToSkip > remaining) {
          throw malformed("invalid field length");
        }
      }
      return to;
    } finally {
      in = Unpooled.EMPTY_BUFFER;
    }
  }

  /** Returns how many bytes {@link #patch} needs in one piece to continue; at most 10. */
  public int neededBytes() {
    return neededBytes;
  }

  private void advance(int bytes) {
    position += bytes;
    remaining -= bytes;
  }

  /** Returns false, having changed nothing, if the chunk ends within the step. */
  private boolean tryStep() throws MalformedFrameException {
    return switch (step) {
      case HEADER -> skip(2 * Integer.BYTES) && goTo(flexible ? Step.TAG_COUNT : Step.SESSION_ID);
      case TAG_COUNT -> tryTagCount();
      case TAG -> tags == 0 ? goTo(Step.SESSION_ID) : trySkipTag();
      case SESSION_ID -> tryPatchSessionId();
      case DONE -> true;
    };
  }

  private boolean goTo(Step next) {
    step = next;
    return true;
  }

  /** The session ID follows the throttle time and the error code. */
  private boolean tryPatchSessionId() throws MalformedFrameException {
    if (!skip(Integer.BYTES + Short.BYTES + Integer.BYTES)) {
      return false;
    }
    int index = cursor - Integer.BYTES;
    for (var patch : patches) {
      try {
        in.setInt(index, patch.patch().sessionId(in.getInt(index)));
      } catch (RuntimeException e) {
        throw failure(patch.filter(), e);
      }
    }
    return goTo(Step.DONE);
  }

  private boolean tryTagCount() throws MalformedFrameException {
    if (!hasVarint()) {
      return false;
    }
    tags = readVarint();
    return goTo(Step.TAG);
  }

  /** Skips one tagged field of the response header. */
  private boolean trySkipTag() throws MalformedFrameException {
    if (!hasVarint()) {
      return false;
    }
    var _ = readVarint(); // The tag.
    if (!hasVarint()) {
      return false;
    }
    bytesToSkip = readVarint();
    tags--;
    return true;
  }

  /** Moves the cursor past the bytes, if the chunk has them. */
  private boolean skip(int bytes) throws MalformedFrameException {
    if (!has(bytes)) {
      return false;
    }
    cursor += bytes;
    return true;
  }

  private boolean has(int bytes) throws MalformedFrameException {
    neededBytes = cursor - position + bytes;
    if (neededBytes > remaining) {
      throw malformed("missing required field");
    }
    return bytes <= end - cursor;
  }

  private boolean hasVarint() throws MalformedFrameException {
    for (int bytes = 1; bytes <= MAX_VARINT_BYTES; bytes++) {
      if (!has(bytes)) {
        return false;
      }
      if (in.getByte(cursor + bytes - 1) >= 0) {
        return true;
      }
    }
    throw malformed("varint longer than five bytes");
  }

  private int readVarint() throws MalformedFrameException {
    long value = 0;
    byte next;
    int shift = 0;
    do {
      next = in.getByte(cursor++);
      value |= (next & 0x7fL) << shift;
      shift += 7;
    } while (next < 0);
    if (value > Integer.MAX_VALUE) {
      throw malformed("invalid varint");
    }
    return (int) value;
  }

  private MalformedFrameException malformed(String detail) {
    return new MalformedFrameException(ApiKeys.FETCH.id, version, detail);
  }

  private static FilterException failure(FilterConfig filter, RuntimeException cause) {
    return new FilterException(filter, "failed to patch a Fetch response: " + cause, cause);
  }
}
