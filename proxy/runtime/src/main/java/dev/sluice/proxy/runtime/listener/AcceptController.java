// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.listener;

import dev.sluice.proxy.runtime.metrics.LogRateLimiter;
import dev.sluice.proxy.runtime.metrics.ProxyMetrics;
import dev.sluice.proxy.runtime.net.ProxyContext;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.socket.ServerSocketChannel;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Controls whether a server socket accepts connections.
 *
 * <p>The socket accepts while its owner has enabled it, except for a short pause after a failed
 * accept, such as when file descriptors run out. New connections wait in the kernel backlog
 * meanwhile.
 *
 * <p>Netty's bootstrap has a similar pause, but re-enables accepting even if the owner has disabled
 * it since. This handler therefore hides failures from the bootstrap, and suppresses the read that
 * follows a failure of the bootstrap's own handler.
 */
final class AcceptController extends ChannelDuplexHandler {

  static final long PAUSE_MS = 250;

  private static final Logger LOG = LoggerFactory.getLogger(AcceptController.class);

  private enum LogEvent {
    ACCEPT_FAILED,
    ACCEPT_RESUMED
  }

  private final ServerSocketChannel socket;
  private final ProxyMetrics metrics;
  private final LogRateLimiter<LogEvent> logLimiter;
  private final Consumer<Object> onAccepted;

  private boolean enabled;
  private boolean paused;

  /** Whether the last accept failed. */
  private boolean failing;

  /**
   * Creates a controller with accepting disabled.
   *
   * @param onAccepted called on the server socket's event loop for each accepted connection
   */
  AcceptController(ServerSocketChannel socket, ProxyContext proxy, Consumer<Object> onAccepted) {
    this.socket = socket;
    this.metrics = proxy.metrics();
    this.logLimiter = new LogRateLimiter<>(proxy.config().logRateLimitInterval(), System::nanoTime);
    this.onAccepted = onAccepted;
  }

  /** Enables or disables accepting. Thread-safe. */
  synchronized void setAccepting(boolean accept) {
    enabled = accept;
    updateAutoRead();
  }

  private synchronized void setPaused(boolean value) {
    paused = value;
    updateAutoRead();
  }

  /** Must be called with the lock held, so that the latest setting is applied last. */
  private void updateAutoRead() {
    socket.config().setAutoRead(shouldAccept());
  }

  private boolean shouldAccept() {
    return enabled && !paused;
  }

  /** Returns whether this handler or Netty has paused accepting after a failure. Thread-safe. */
  synchronized boolean isPaused() {
    return paused || (enabled && !socket.config().isAutoRead());
  }

  /** Suppresses reads, including Netty's own, while accepting is disabled or paused. */
  @Override
  public void read(ChannelHandlerContext ctx) {
    synchronized (this) {
      if (!shouldAccept()) {
        socket.config().setAutoRead(false);
        return;
      }
    }
    ctx.read();
  }

  @Override
  public void channelRead(ChannelHandlerContext ctx, Object client) {
    if (failing) {
      failing = false;
      logLimiter
          .tryAcquire(LogEvent.ACCEPT_RESUMED)
          .ifPresent(
              suppressed ->
                  LogRateLimiter.withSuppressed(suppressed, LOG.atInfo())
                      .addKeyValue("address", socket.localAddress())
                      .log("Resumed accepting connections"));
    }
    onAccepted.accept(client);
    ctx.fireChannelRead(client);
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext ctx, Throwable failure) {
    setPaused(true);
    var _ = socket.eventLoop().schedule(() -> setPaused(false), PAUSE_MS, TimeUnit.MILLISECONDS);
    metrics.recordAcceptPause();
    failing = true;
    logLimiter
        .tryAcquire(LogEvent.ACCEPT_FAILED)
        .ifPresent(
            suppressed ->
                LogRateLimiter.withSuppressed(suppressed, LOG.atError())
                    .addKeyValue("address", socket.localAddress())
                    .log(
                        "Cannot accept connections: {}. Retrying every {}ms. Check the open file limit (ulimit -n) and available memory.",
                        failure.getMessage(),
                        PAUSE_MS));
  }
}
