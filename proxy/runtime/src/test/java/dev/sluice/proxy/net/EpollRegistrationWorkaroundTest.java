package dev.sluice.proxy.net;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.ManualIoEventLoop;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollSocketChannel;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

class EpollRegistrationWorkaroundTest {

  private static final int TCP_CLOSE = 7;

  @BeforeAll
  static void assumeEpoll() {
    assumeTrue(Epoll.isAvailable(), "requires epoll");
  }

  @Test
  void shouldRestoreInterestAfterEof() throws IOException {
    try (var connection = new HalfClosedConnection()) {
      var channel = connection.channel;
      channel.read();

      connection.assertBecomesIdle();
      connection.runUntil(channel.writeAndFlush(channel.alloc().buffer().writeByte(1))::isSuccess);
    }
  }

  @Test
  void shouldNotSpinWhenPeerResetsAfterEof() throws IOException {
    try (var connection = new HalfClosedConnection()) {
      connection.peer.setSoLinger(true, 0);
      connection.peer.close();
      connection.runUntil(connection::isHungUp);

      connection.assertBecomesIdle();
    }
  }

  @Test
  void shouldNotSpinWhenBothDirectionsAreShutDown() throws IOException {
    try (var connection = new HalfClosedConnection()) {
      connection.channel.shutdownOutput();
      connection.runUntil(connection::isHungUp);

      connection.assertBecomesIdle();
    }
  }

  /**
   * A channel that has read its peer's EOF, and so has an empty interest set. The thread that
   * creates it runs its event loop.
   */
  private static final class HalfClosedConnection implements AutoCloseable {
    private final ManualIoEventLoop eventLoop =
        new ManualIoEventLoop(Thread.currentThread(), new EpollRegistrationWorkaround());
    private final EpollSocketChannel channel = new EpollSocketChannel();
    private final Socket peer;

    HalfClosedConnection() throws IOException {
      channel.config().setOption(ChannelOption.ALLOW_HALF_CLOSURE, true);
      try (var server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
        runUntil(((EventLoop) eventLoop).register(channel)::isSuccess);
        runUntil(channel.connect(server.getLocalSocketAddress())::isSuccess);
        peer = server.accept();
      }
      peer.shutdownOutput();
      runUntil(channel::isInputShutdown);
      assertBecomesIdle();
    }

    boolean isHungUp() {
      return channel.tcpInfo().state() == TCP_CLOSE;
    }

    void assertBecomesIdle() {
      await("an event loop without events").pollInSameThread().until(() -> eventLoop.runNow() == 0);
    }

    void runUntil(BooleanSupplier condition) {
      await()
          .pollInSameThread()
          .until(
              () -> {
                eventLoop.runNow();
                return condition.getAsBoolean();
              });
    }

    @Override
    public void close() throws IOException {
      peer.close();
      channel.close();
      runUntil(eventLoop.shutdownGracefully(0, 0, TimeUnit.SECONDS)::isDone);
    }
  }
}
