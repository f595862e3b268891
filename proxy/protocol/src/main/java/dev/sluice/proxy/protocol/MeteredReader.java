// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.protocol;

import com.sun.management.ThreadMXBean;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.util.function.LongConsumer;
import org.apache.kafka.common.protocol.ByteBufferAccessor;

/**
 * Reports the heap that decoding a message takes while it is decoded, so that the caller can abort.
 * The size on the wire says little about it, because one byte can become an object.
 *
 * <p>The figures are the JVM's count of what the thread has allocated, which it keeps only for
 * platform threads. Use on the thread that created the reader.
 */
class MeteredReader extends ByteBufferAccessor {

  /** For messages whose size is limited otherwise. */
  static final LongConsumer UNMETERED = _ -> {};

  /** Rewriting and encoding a message copy its strings, arrays and lists once more. */
  private static final int COPIES = 2;

  private static final int READS_PER_SAMPLE = 256;

  /** Larger arrays are reported before they are allocated. */
  private static final int SMALL_ARRAY_BYTES = 1024;

  private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();

  private final LongConsumer memory;
  private long reportedUpTo = THREADS.getCurrentThreadAllocatedBytes();
  private int reads;

  /**
   * Creates a reader.
   *
   * @param memory receives each further number of bytes, and throws an {@link Error} to refuse them
   */
  MeteredReader(ByteBuffer buffer, LongConsumer memory) {
    super(buffer);
    this.memory = memory;
  }

  private void onRead() {
    if (++reads % READS_PER_SAMPLE == 0) {
      report(0);
    }
  }

  private void report(long upcomingBytes) {
    long bytes = THREADS.getCurrentThreadAllocatedBytes() + upcomingBytes - reportedUpTo;
    if (bytes > 0) {
      reportedUpTo += bytes;
      memory.accept(COPIES * bytes);
    }
  }

  @Override
  public byte[] readArray(int size) {
    if (size > SMALL_ARRAY_BYTES && size <= buffer().remaining()) {
      report(size);
    }
    return super.readArray(size);
  }

  @Override
  public byte readByte() {
    onRead();
    return super.readByte();
  }

  @Override
  public short readShort() {
    onRead();
    return super.readShort();
  }

  @Override
  public int readInt() {
    onRead();
    return super.readInt();
  }

  @Override
  public long readLong() {
    onRead();
    return super.readLong();
  }

  @Override
  public int readUnsignedVarint() {
    onRead();
    return super.readUnsignedVarint();
  }
}
