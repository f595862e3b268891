// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.filter.builtin.produce;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import org.apache.kafka.common.utils.internals.ByteUtils;

/**
 * Reads from the headers of compressed data how much memory its decompressor allocates. The client
 * chooses that amount. Truncated headers cause unchecked exceptions.
 */
final class DecompressionMemory {

  /** The fixed window of the format, and Kafka's stream buffers. */
  static final long GZIP_BYTES = 64 * 1024;

  private static final int ZSTD_MAGIC = 0xFD2FB528;
  private static final int ZSTD_RLE_BLOCK = 1;
  private static final int[] ZSTD_DICTIONARY_ID_BYTES = {0, 1, 2, 4};

  /** The zstd library rejects frames with a larger window. */
  private static final long ZSTD_MAX_WINDOW_BYTES = 128 << 20;

  private static final int LZ4_BLOCK_DESCRIPTOR_OFFSET = 5;

  private static final long SNAPPY_MAGIC = 0x82534e4150505900L;
  private static final int SNAPPY_HEADER_BYTES = 16;

  /** Snappy's densest element encodes 64 bytes in 3. */
  private static final long SNAPPY_MAX_RATIO = 22;

  private DecompressionMemory() {}

  /** Returns the size of the two block buffers that Kafka's LZ4 reader may allocate. */
  static long lz4(ByteBuffer payload) {
    int sizeCode = (payload.get(LZ4_BLOCK_DESCRIPTOR_OFFSET) >> 4) & 7;
    return 2L << (2 * sizeCode + 8);
  }

  /** Returns the window size of a single zstd frame (RFC 8878), or else the largest possible. */
  static long zstd(ByteBuffer payload) {
    var in = payload.slice().order(ByteOrder.LITTLE_ENDIAN);
    if (in.getInt() != ZSTD_MAGIC) {
      return ZSTD_MAX_WINDOW_BYTES;
    }
    int descriptor = in.get() & 0xFF;
    boolean singleSegment = (descriptor & 0x20) != 0;
    long window = 0;
    if (!singleSegment) {
      int windowDescriptor = in.get() & 0xFF;
      long base = 1L << (10 + (windowDescriptor >> 3));
      window = base + base / 8 * (windowDescriptor & 7);
    }
    skip(in, ZSTD_DICTIONARY_ID_BYTES[descriptor & 3]);
    long contentSize =
        switch (descriptor >> 6) {
          case 0 -> singleSegment ? in.get() & 0xFF : 0;
          case 1 -> (in.getShort() & 0xFFFF) + 256;
          case 2 -> Integer.toUnsignedLong(in.getInt());
          default -> in.getLong();
        };
    int blockHeader;
    do {
      blockHeader = (in.getShort() & 0xFFFF) | (in.get() & 0xFF) << 16;
      skip(in, ((blockHeader >> 1) & 3) == ZSTD_RLE_BLOCK ? 1 : blockHeader >> 3);
    } while ((blockHeader & 1) == 0);
    skip(in, (descriptor & 4) == 0 ? 0 : Integer.BYTES); // The checksum.
    return in.hasRemaining() || contentSize < 0
        ? ZSTD_MAX_WINDOW_BYTES
        : Math.min(singleSegment ? contentSize : window, ZSTD_MAX_WINDOW_BYTES);
  }

  private static void skip(ByteBuffer in, int bytes) {
    in.position(in.position() + bytes);
  }

  /**
   * The sizes that the blocks of Snappy data declare. The library allocates them before it reads a
   * block.
   *
   * @param largest the largest sum of a block's compressed and uncompressed size
   */
  record SnappyBlocks(long uncompressedBytes, long largest) {}

  static SnappyBlocks snappy(ByteBuffer payload) {
    var in = payload.slice();
    boolean framed = in.remaining() >= SNAPPY_HEADER_BYTES && in.getLong(0) == SNAPPY_MAGIC;
    skip(in, framed ? SNAPPY_HEADER_BYTES : 0);
    long total = 0;
    long largest = 0;
    do {
      int length = framed ? in.getInt() : in.remaining();
      RecordValidator.require(
          length > 0 && length <= in.remaining(), "a Snappy block is truncated");
      int size = ByteUtils.readUnsignedVarint(in.slice(in.position(), length));
      RecordValidator.require(
          size >= 0 && size <= length * SNAPPY_MAX_RATIO,
          "a Snappy block declares an impossible size");
      total += size;
      largest = Math.max(largest, (long) size + length);
      skip(in, length);
    } while (in.hasRemaining());
    return new SnappyBlocks(total, largest);
  }
}
