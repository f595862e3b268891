package dev.sluice.proxy;

import io.netty.buffer.Unpooled;
import io.netty.channel.socket.SocketChannel;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/**
 * Closes a socket without losing data: flushes pending writes, shuts down the output, and closes
 * after the peer's EOF or {@value #LINGER_SECONDS} seconds. Closing with unread bytes would send a
 * reset, which discards data that the peer has not read.
 *
 * <p>Not thread-safe; use only on the channel's event loop.
 */
final class GracefulChannelCloser {

  /** How long to wait for the peer's EOF after shutting down the output. */
  static final long LINGER_SECONDS = 5;

  private final SocketChannel channel;
  private final long stallMillis;
  private final Runnable whenSaid;

  private boolean saying;
  private boolean said;
  private boolean closing;
  private boolean peerEnded;

  /**
   * Creates a closer for a channel.
   *
   * @param stall how long writes may make no progress before the channel is force-closed
   * @param whenSaid called once all pending writes have completed or failed
   */
  GracefulChannelCloser(SocketChannel channel, Duration stall, Runnable whenSaid) {
    this.channel = channel;
    this.stallMillis = stall.toMillis();
    this.whenSaid = whenSaid;
  }

  /** Sends EOF after the pending writes, and keeps reading. */
  void sayEnd() {
    if (saying) {
      return;
    }
    saying = true;
    channel.writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(_ -> said());
    if (!said) {
      giveUpWhenStalled(stallMillis);
    }
  }

  /** Sends EOF after the pending writes, and closes the channel on the peer's EOF. */
  void close() {
    if (closing) {
      return;
    }
    closing = true;
    channel.config().setAutoRead(true);
    sayEnd();
    if (peerEnded && TlsChannels.isUnderWay(channel)) {
      TlsChannels.cut(channel); // The handshake can never complete, so the flush would hang.
    }
    closeWhenSaid();
  }

  /** Like {@link #close}, with a stall timeout of {@value #LINGER_SECONDS} seconds. */
  void closeSoon() {
    close();
    if (!said) {
      giveUpWhenStalled(TimeUnit.SECONDS.toMillis(LINGER_SECONDS));
    }
  }

  void peerEnded() {
    peerEnded = true;
    if (closing && said) {
      channel.close();
    } else if (closing && TlsChannels.isUnderWay(channel)) {
      TlsChannels.cut(channel);
    }
  }

  /** Returns whether nothing more will be written. */
  boolean isSaid() {
    return said || !channel.isOpen();
  }

  private void said() {
    said = true;
    try {
      if (channel.isOpen() && !(peerEnded && closing)) {
        endOutput();
      }
    } finally { // Sending close_notify can run out of memory.
      closeWhenSaid();
      whenSaid.run();
    }
  }

  /** Sends close_notify if TLS is in use, followed by a TCP FIN. */
  private void endOutput() {
    var tls = TlsChannels.of(channel);
    if (tls == null) {
      channel.shutdownOutput();
    } else {
      tls.closeOutbound()
          .addListener(
              _ -> {
                if (channel.isOpen()) {
                  channel.shutdownOutput();
                }
              });
    }
  }

  private void closeWhenSaid() {
    if (!closing || !said || !channel.isOpen()) {
      return;
    }
    if (peerEnded) {
      channel.close();
    } else {
      onlyWhileOpen(TimeUnit.SECONDS.toMillis(LINGER_SECONDS), channel::close);
    }
  }

  private void giveUpWhenStalled(long millis) {
    long pending = pendingBytes();
    onlyWhileOpen(
        millis,
        () -> {
          if (said) {
            return;
          }
          if (pendingBytes() < pending) {
            giveUpWhenStalled(millis);
          } else {
            TlsChannels.cut(channel);
          }
        });
  }

  private long pendingBytes() {
    var waiting = channel.unsafe().outboundBuffer();
    return waiting == null ? 0 : waiting.totalPendingWriteBytes();
  }

  private void onlyWhileOpen(long millis, Runnable then) {
    var timer = channel.eventLoop().schedule(then, millis, TimeUnit.MILLISECONDS);
    channel.closeFuture().addListener(_ -> timer.cancel(false));
  }
}
