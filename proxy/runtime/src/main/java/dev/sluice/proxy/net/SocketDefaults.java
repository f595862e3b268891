package dev.sluice.proxy.net;

import io.netty.channel.WriteBufferWaterMark;

/** The socket settings of the data path. */
public final class SocketDefaults {

  /**
   * Higher than one read, so that bytes waiting for the next flush do not pause reads. A flush that
   * cannot complete makes the channel unwritable regardless of these marks.
   */
  private static final WriteBufferWaterMark WATER_MARK =
      new WriteBufferWaterMark(256 * 1024, 1024 * 1024);

  private SocketDefaults() {}

  public static WriteBufferWaterMark waterMark() {
    return WATER_MARK;
  }
}
