package dev.sluice.proxy;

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
  void accept(boolean accept);

  Future<?> close();

  /** Sets a socket option. Has no effect on a shared or closed socket. */
  default void set(ChannelOption<Boolean> option, boolean value) {}

  /** Returns whether accepting is paused after a failure. */
  boolean isPausing();

  /** Returns the event loop that accepts connections. */
  EventLoop accepting();

  static AcceptController acceptance(Channel socket) {
    return Objects.requireNonNull(socket.pipeline().get(AcceptController.class));
  }

  static ListenerSocket alone(Channel socket) {
    var acceptance = acceptance(socket);
    return new ListenerSocket() {
      @Override
      public void accept(boolean accept) {
        acceptance.want(accept);
      }

      @Override
      public boolean isPausing() {
        return acceptance.isPausing();
      }

      @Override
      public void set(ChannelOption<Boolean> option, boolean value) {
        if (socket.isOpen()) {
          socket.config().setOption(option, value);
        }
      }

      @Override
      public Future<?> close() {
        return socket.close();
      }

      @Override
      public EventLoop accepting() {
        return socket.eventLoop();
      }
    };
  }
}
