package dev.sluice.protocol.reject;

import dev.sluice.protocol.FrameValidator;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import org.jspecify.annotations.Nullable;

/**
 * Creates error responses for Produce versions 0 to 2, which Kafka's message classes no longer
 * support (KIP-896). Thread-safe.
 */
final class LegacyProduceResponses {

  private static final long UNKNOWN_OFFSET = -1;
  private static final long NO_TIMESTAMP = -1;

  private LegacyProduceResponses() {}

  /**
   * Creates a response with the same error for every partition of a request.
   *
   * @param request a complete length-prefixed frame; neither modified nor released
   * @param maxElements the maximum number of topics and partitions
   * @return a new length-prefixed frame, which the caller releases, or null if the request has
   *     {@code acks=0}, is malformed or has too many elements
   */
  static @Nullable ByteBuf create(
      ByteBuf request,
      short errorCode,
      int throttleTimeMs,
      int maxElements,
      ByteBufAllocator allocator) {
    var out = allocator.buffer();
    boolean written = false;
    try {
      written = write(request.duplicate(), out, errorCode, throttleTimeMs, maxElements);
    } catch (IndexOutOfBoundsException | IllegalArgumentException _) {
      // A length is negative or points beyond the frame.
    } finally {
      if (!written) {
        out.release();
      }
    }
    return written ? out : null;
  }

  private static boolean write(
      ByteBuf in, ByteBuf out, short errorCode, int throttleTimeMs, int maxElements) {
    short version = in.skipBytes(FrameValidator.LENGTH_BYTES + Short.BYTES).readShort();
    out.writeInt(0).writeInt(in.readInt()); // length, correlation_id
    in.skipBytes(Math.max(0, in.readShort())); // client_id
    if (in.readShort() == 0) { // acks
      return false;
    }
    int topics = in.skipBytes(Integer.BYTES).readInt(); // timeout_ms, topic_data
    out.writeInt(topics);
    long elements = topics;
    for (int topic = 0; topic < topics; topic++) {
      short nameBytes = in.readShort();
      out.writeShort(nameBytes).writeBytes(in, nameBytes);
      int partitions = in.readInt();
      elements += partitions;
      if (partitions < 0 || elements > maxElements) {
        return false;
      }
      out.writeInt(partitions);
      for (int partition = 0; partition < partitions; partition++) {
        out.writeInt(in.readInt()).writeShort(errorCode).writeLong(UNKNOWN_OFFSET);
        if (version >= 2) {
          out.writeLong(NO_TIMESTAMP);
        }
        in.skipBytes(Math.max(0, in.readInt())); // records
      }
    }
    if (version >= 1) {
      out.writeInt(throttleTimeMs);
    }
    out.setInt(0, out.readableBytes() - FrameValidator.LENGTH_BYTES);
    return topics >= 0 && !in.isReadable();
  }
}
