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
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Uses a channel that has read its peer's EOF, and so has an empty interest set. */
class EpollRegistrationWorkaroundTest {

  private static final int TCP_CLOSE = 7;

  private ManualIoEventLoop eventLoop;
  private EpollSocketChannel channel;
  private Socket peer;

  @BeforeAll
  static void assumeEpoll() {
    assumeTrue(Epoll.isAvailable(), "requires epoll");
  }

  @BeforeEach
  void connectAndReadEof() throws IOException {
    eventLoop = new ManualIoEventLoop(Thread.currentThread(), new EpollRegistrationWorkaround());
    channel = new EpollSocketChannel();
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

  @AfterEach
  void close() throws IOException {
    peer.close();
    channel.close();
    runUntil(eventLoop.shutdownGracefully(0, 0, TimeUnit.SECONDS)::isDone);
  }

  @Test
  void shouldRestoreInterestAfterEof() {
    channel.read();

    assertBecomesIdle();
    runUntil(channel.writeAndFlush(channel.alloc().buffer().writeByte(1))::isSuccess);
  }

  @Test
  void shouldNotSpinWhenPeerResetsAfterEof() throws IOException {
    peer.setSoLinger(true, 0);
    peer.close();
    runUntil(() -> channel.tcpInfo().state() == TCP_CLOSE);

    assertBecomesIdle();
  }

  @Test
  void shouldNotSpinWhenBothDirectionsAreShutDown() {
    channel.shutdownOutput();
    runUntil(() -> channel.tcpInfo().state() == TCP_CLOSE);

    assertBecomesIdle();
  }

  private void assertBecomesIdle() {
    await("an event loop without events").pollInSameThread().until(() -> eventLoop.runNow() == 0);
  }

  private void runUntil(BooleanSupplier condition) {
    await()
        .pollInSameThread()
        .until(
            () -> {
              eventLoop.runNow();
              return condition.getAsBoolean();
            });
  }
}
