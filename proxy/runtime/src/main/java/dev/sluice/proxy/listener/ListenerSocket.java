package dev.sluice.proxy.listener;

import dev.sluice.proxy.net.SocketDefaults;
import io.netty.channel.Channel;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.util.concurrent.Future;
import java.util.Objects;

/** The server socket of a {@link PortListener}, either dedicated or shared through SNI. */
interface ListenerSocket {

  /**
   * Enables or disables accepting. Connections that are not accepted wait in the kernel backlog.
   */
  void setAccepting(boolean accept);

  Future<?> close();

  /** Sets a socket option. Has no effect on a shared or closed socket. */
  default void setOption(ChannelOption<Boolean> option, boolean value) {}

  /** Tunes the socket for TLS or plaintext clients. A shared socket always serves TLS. */
  default void setTls(boolean tls) {}

  /** Returns whether accepting is paused after a failure. */
  boolean isPaused();

  /** Returns the event loop that accepts connections. */
  EventLoop eventLoop();

  static AcceptController acceptController(Channel socket) {
    return Objects.requireNonNull(socket.pipeline().get(AcceptController.class));
  }

  static ListenerSocket dedicated(Channel socket) {
    var acceptController = acceptController(socket);
    return new ListenerSocket() {
      @Override
      public void setAccepting(boolean accept) {
        acceptController.setAccepting(accept);
      }

      @Override
      public boolean isPaused() {
        return acceptController.isPaused();
      }

      @Override
      public void setOption(ChannelOption<Boolean> option, boolean value) {
        if (socket.isOpen()) {
          socket.config().setOption(option, value);
        }
      }

      @Override
      public void setTls(boolean tls) {
        SocketDefaults.setMaxSegmentSize(socket, tls);
      }

      @Override
      public Future<?> close() {
        return socket.close();
      }

      @Override
      public EventLoop eventLoop() {
        return socket.eventLoop();
      }
    };
  }
}
