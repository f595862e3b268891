// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.net;

import io.netty.buffer.Unpooled;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.socket.SocketChannel;
import io.netty.handler.ssl.SslHandler;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/**
 * Closes a socket without losing data: flushes pending writes, shuts down the output, and closes
 * after the peer's EOF or {@value #LINGER_SECONDS} seconds. Closing with unread bytes would send a
 * reset, which discards data that the peer has not read.
 *
 * <p>Not thread-safe; use only on the channel's event loop.
 */
public final class GracefulChannelCloser {

  /** How long to wait for the peer's EOF after shutting down the output. */
  public static final long LINGER_SECONDS = 5;

  /** The Linux TCP state of a socket whose FIN has been acknowledged. */
  private static final int TCP_FIN_WAIT2 = 5;

  private final SocketChannel channel;
  private final long stallTimeoutMs;
  private final Runnable onOutputComplete;

  private boolean shutdownRequested;
  private boolean flushed;
  private long flushedNanos;
  private boolean closing;
  private boolean inputClosed;
  private boolean resetAfterLinger;
  private Duration linger = Duration.ofSeconds(LINGER_SECONDS);

  /**
   * Creates a closer for a channel.
   *
   * @param stallTimeout how long writes may make no progress before the channel is force-closed
   * @param onOutputComplete called once all pending writes have completed or failed
   */
  public GracefulChannelCloser(
      SocketChannel channel, Duration stallTimeout, Runnable onOutputComplete) {
    this.channel = channel;
    this.stallTimeoutMs = stallTimeout.toMillis();
    this.onOutputComplete = onOutputComplete;
  }

  /** Sends EOF after the pending writes, and keeps reading. */
  public void shutdownOutput() {
    if (shutdownRequested) {
      return;
    }
    shutdownRequested = true;
    channel.writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(_ -> onFlushed());
    if (!flushed) {
      scheduleStallCheck(stallTimeoutMs);
    }
  }

  /**
   * Sends EOF after the pending writes, and closes the channel on the peer's EOF. The caller must
   * keep reading from the channel.
   */
  public void close() {
    if (closing) {
      return;
    }
    closing = true;
    shutdownOutput();
    if (inputClosed && SocketChannels.isHandshaking(channel)) {
      SocketChannels.forceClose(
          channel); // The handshake can never complete, so the flush would hang.
    }
    maybeClose();
  }

  /** Changes how long {@link #close} waits for the peer's EOF. */
  public void setLinger(Duration linger) {
    this.linger = linger;
  }

  /**
   * Resets the connection if the peer's EOF does not come, which discards what it has not read. The
   * kernel would otherwise keep sending to a peer that has vanished, for minutes.
   */
  public void resetAfterLinger() {
    resetAfterLinger = true;
  }

  /** Like {@link #close}, with a stall timeout of {@value #LINGER_SECONDS} seconds. */
  public void closeWithShortTimeout() {
    close();
    if (!flushed) {
      scheduleStallCheck(TimeUnit.SECONDS.toMillis(LINGER_SECONDS));
    }
  }

  public void onInputClosed() {
    inputClosed = true;
    if (closing && flushed) {
      channel.close();
    } else if (closing && SocketChannels.isHandshaking(channel)) {
      SocketChannels.forceClose(channel);
    }
  }

  /** Returns whether nothing more will be written. */
  public boolean isOutputComplete() {
    return flushed || !channel.isOpen();
  }

  /**
   * Returns whether the peer's host has received all output and the EOF, so that closing cannot
   * discard any of it. Only epoll can tell; other transports assume so {@value #LINGER_SECONDS}
   * seconds after the last write.
   */
  public boolean isOutputAcknowledged() {
    if (!shutdownRequested || !channel.isOpen()) {
      return false;
    }
    if (!flushed) {
      return SocketChannels.isHandshaking(channel); // There is no application data yet.
    }
    return channel instanceof EpollSocketChannel epoll
        ? epoll.tcpInfo().state() == TCP_FIN_WAIT2
        : System.nanoTime() - flushedNanos >= TimeUnit.SECONDS.toNanos(LINGER_SECONDS);
  }

  private void onFlushed() {
    flushed = true;
    flushedNanos = System.nanoTime();
    try {
      if (channel.isOpen() && !(inputClosed && closing)) {
        sendEof();
      }
    } finally { // Sending close_notify can run out of memory.
      maybeClose();
      onOutputComplete.run();
    }
  }

  /** Sends close_notify if TLS is in use, followed by a TCP FIN. */
  private void sendEof() {
    var tls = channel.pipeline().context(SslHandler.class);
    if (tls == null) {
      channel.shutdownOutput();
    } else {
      CloseNotifyWriter.write(tls)
          .addListener(
              _ -> {
                if (channel.isOpen()) {
                  channel.shutdownOutput();
                }
              });
    }
  }

  private void maybeClose() {
    if (!closing || !flushed || !channel.isOpen()) {
      return;
    }
    if (inputClosed) {
      channel.close();
    } else {
      scheduleWhileOpen(
          linger.toMillis(),
          resetAfterLinger ? () -> SocketChannels.reset(channel) : channel::close);
    }
  }

  private void scheduleStallCheck(long delayMs) {
    long pending = pendingBytes();
    scheduleWhileOpen(
        delayMs,
        () -> {
          if (flushed) {
            return;
          }
          if (pendingBytes() < pending) {
            scheduleStallCheck(delayMs);
          } else {
            SocketChannels.forceClose(channel);
          }
        });
  }

  private long pendingBytes() {
    var outboundBuffer = channel.unsafe().outboundBuffer();
    return outboundBuffer == null ? 0 : outboundBuffer.totalPendingWriteBytes();
  }

  private void scheduleWhileOpen(long delayMs, Runnable task) {
    var timer =
        channel.eventLoop().schedule(UnexpectedErrors.guard(task), delayMs, TimeUnit.MILLISECONDS);
    channel.closeFuture().addListener(_ -> timer.cancel(false));
  }
}
