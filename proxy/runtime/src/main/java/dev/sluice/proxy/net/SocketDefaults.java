package dev.sluice.proxy.net;

import io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.netty.channel.WriteBufferWaterMark;

/** The socket settings of the data path. */
public final class SocketDefaults {

  static final int INITIAL_READ_BYTES = 16 * 1024;

  static final int MAX_READ_BYTES = 256 * 1024;

  /** Above the high water mark, reads from the opposite channel are paused. */
  private static final WriteBufferWaterMark WATER_MARK =
      new WriteBufferWaterMark(256 * 1024, 1024 * 1024);

  /** Shared, because each channel keeps its own state in a handle. */
  private static final AdaptiveRecvByteBufAllocator RECV_ALLOCATOR =
      new AdaptiveRecvByteBufAllocator(1024, INITIAL_READ_BYTES, MAX_READ_BYTES);

  private SocketDefaults() {}

  public static AdaptiveRecvByteBufAllocator recvAllocator() {
    return RECV_ALLOCATOR;
  }

  public static WriteBufferWaterMark waterMark() {
    return WATER_MARK;
  }
}
