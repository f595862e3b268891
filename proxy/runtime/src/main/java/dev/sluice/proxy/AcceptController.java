package dev.sluice.proxy;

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

  static final long PAUSE_MILLIS = 250;

  private static final Logger LOG = LoggerFactory.getLogger(AcceptController.class);

  private enum Line {
    CANNOT,
    AGAIN
  }

  private final ServerSocketChannel socket;
  private final ProxyMetrics meters;
  private final LogRateLimiter<Line> log;
  private final Consumer<Object> accepted;

  private boolean wanted;
  private boolean pausing;

  /** Whether the last accept failed. */
  private boolean failing;

  /**
   * Creates a controller with accepting disabled.
   *
   * @param accepted called on the server socket's event loop for each accepted connection
   */
  AcceptController(ServerSocketChannel socket, NetworkContext engine, Consumer<Object> accepted) {
    this.socket = socket;
    this.meters = engine.meters();
    this.log =
        new LogRateLimiter<>(Line.class, engine.network().repeatedLogInterval(), System::nanoTime);
    this.accepted = accepted;
  }

  /** Enables or disables accepting. Thread-safe. */
  synchronized void want(boolean accept) {
    wanted = accept;
    apply();
  }

  private synchronized void pause(boolean pauses) {
    pausing = pauses;
    apply();
  }

  /** Must be called with the lock held, so that the latest setting is applied last. */
  private void apply() {
    socket.config().setAutoRead(accepts());
  }

  private boolean accepts() {
    return wanted && !pausing;
  }

  /** Returns whether this handler or Netty has paused accepting after a failure. Thread-safe. */
  synchronized boolean isPausing() {
    return pausing || (wanted && !socket.config().isAutoRead());
  }

  /** Suppresses reads, including Netty's own, while accepting is disabled or paused. */
  @Override
  public void read(ChannelHandlerContext listening) {
    synchronized (this) {
      if (!accepts()) {
        socket.config().setAutoRead(false);
        return;
      }
    }
    listening.read();
  }

  @Override
  public void channelRead(ChannelHandlerContext listening, Object client) {
    if (failing) {
      failing = false;
      log.turn(Line.AGAIN)
          .ifPresent(
              leftOut ->
                  LogRateLimiter.after(leftOut, LOG.atInfo())
                      .addKeyValue("at", socket.localAddress())
                      .log("Accepts connections again"));
    }
    accepted.accept(client);
    listening.fireChannelRead(client);
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext listening, Throwable failure) {
    pause(true);
    var _ = socket.eventLoop().schedule(() -> pause(false), PAUSE_MILLIS, TimeUnit.MILLISECONDS);
    meters.acceptingPauses();
    failing = true;
    log.turn(Line.CANNOT)
        .ifPresent(
            leftOut ->
                LogRateLimiter.after(leftOut, LOG.atError())
                    .addKeyValue("at", socket.localAddress())
                    .log(
                        "Cannot accept connections: {}; tries again every {} ms, and clients wait"
                            + " meanwhile; is the limit of open files (ulimit -n), or memory, too low?",
                        failure.getMessage(),
                        PAUSE_MILLIS));
  }
}
