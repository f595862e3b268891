// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.net;

import io.netty.channel.Channel;
import io.netty.channel.ChannelException;
import io.netty.channel.ChannelOption;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.channel.unix.IntegerUnixChannelOption;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The socket settings of the data path. */
public final class SocketDefaults {

  private static final Logger LOG = LoggerFactory.getLogger(SocketDefaults.class);

  /**
   * Higher than one read, so that bytes waiting for the next flush do not pause reads. A flush that
   * cannot complete makes the channel unwritable regardless of these marks.
   */
  private static final WriteBufferWaterMark WATER_MARK =
      new WriteBufferWaterMark(256 * 1024, 1024 * 1024);

  /** TCP_MAXSEG at level IPPROTO_TCP. Only the epoll transport has it; others ignore it. */
  private static final ChannelOption<Integer> TCP_MAXSEG =
      new IntegerUnixChannelOption("TCP_MAXSEG", 6, 2);

  private static final int TLS_MAX_SEGMENT_BYTES = 16 * 1024;

  /** Linux waits two hours by default, and a NAT or firewall may forget a connection in minutes. */
  private static final int KEEP_ALIVE_IDLE_SECONDS = 60;

  private SocketDefaults() {}

  /**
   * Makes the kernel probe an idle connection once a minute, or more often if the host's default
   * says so. A peer's own probes cover only its side of the proxy.
   */
  public static void enableKeepAlive(Channel socket, Transport transport) {
    var config = socket.config();
    try {
      config.setOption(ChannelOption.SO_KEEPALIVE, true);
      // Null on a system that lacks the option.
      Integer hostDefault = config.getOption(transport.keepAliveIdleOption());
      if (hostDefault != null && hostDefault > KEEP_ALIVE_IDLE_SECONDS) {
        config.setOption(transport.keepAliveIdleOption(), KEEP_ALIVE_IDLE_SECONDS);
      }
    } catch (ChannelException e) {
      LOG.atDebug().setCause(e).log("Cannot enable TCP keepalive");
    }
  }

  /**
   * Limits the segment size of a server socket's future connections if they use TLS.
   *
   * <p>A loopback segment is about as large as a Java consumer's default receive buffer, so on some
   * kernels a TLS consumer on the same host keeps stalling on its receive window. The limit is
   * above the segment size of real networks, and so affects only loopback. It must be set on the
   * server socket, because the size is negotiated in the SYN. Plaintext would only pay for it in
   * CPU time.
   */
  public static void setMaxSegmentSize(Channel serverSocket, boolean tls) {
    try {
      serverSocket.config().setOption(TCP_MAXSEG, tls ? TLS_MAX_SEGMENT_BYTES : 0);
    } catch (ChannelException e) {
      LOG.atDebug().setCause(e).log("Cannot set TCP_MAXSEG");
    }
  }

  public static WriteBufferWaterMark waterMark() {
    return WATER_MARK;
  }
}
