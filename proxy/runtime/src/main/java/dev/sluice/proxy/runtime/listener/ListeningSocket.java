// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.listener;

import static dev.sluice.proxy.runtime.net.NettyFutures.whenDone;

import dev.sluice.proxy.runtime.net.ProxyContext;
import dev.sluice.proxy.runtime.net.SocketDefaults;
import io.netty.channel.Channel;
import io.netty.channel.ChannelException;
import io.netty.channel.ChannelFuture;
import io.netty.channel.EventLoop;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.util.concurrent.Future;
import io.netty.util.concurrent.Promise;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A server socket and its listeners, of which there are several only on an SNI port. It accepts
 * connections while any of them does, and closes with the last one.
 *
 * <p>Use only on the control thread unless noted otherwise.
 */
final class ListeningSocket {

  private static final Logger LOG = LoggerFactory.getLogger(ListeningSocket.class);

  private final ProxyContext proxy;
  private final Channel channel;
  private final Promise<Void> bindPromise;
  private final Promise<Void> closePromise;
  private final List<PortListener> listeners = new CopyOnWriteArrayList<>();

  /** Null until the socket is bound. */
  private volatile @Nullable AcceptController acceptController;

  /** The number of binds in progress that need SO_REUSEPORT on this socket. */
  private int overlappingBinds;

  ListeningSocket(ProxyContext proxy, ChannelFuture bind) {
    this.proxy = proxy;
    this.channel = bind.channel();
    this.bindPromise = proxy.controlExecutor().newPromise();
    this.closePromise = proxy.controlExecutor().newPromise();
    whenDone(bind, proxy.controlExecutor(), () -> onBindComplete(bind));
  }

  private void onBindComplete(ChannelFuture bind) {
    if (bind.isSuccess()) {
      acceptController = channel.pipeline().get(AcceptController.class);
      bindPromise.setSuccess(null);
    } else {
      closePromise.setSuccess(null);
      bindPromise.setFailure(bind.cause());
    }
  }

  Future<Void> bindFuture() {
    return bindPromise;
  }

  /** Succeeds when the address is free again, or could not be bound. */
  Future<Void> closeFuture() {
    return closePromise;
  }

  /** Counts binds that start or complete, and enables SO_REUSEPORT while there are any. */
  void countOverlappingBinds(int delta) {
    overlappingBinds += delta;
    try {
      if (channel.isActive()) {
        channel.config().setOption(proxy.transport().reusePortOption(), overlappingBinds > 0);
      }
    } catch (ChannelException | UnsupportedOperationException e) {
      // SO_REUSEPORT is unsupported; the other socket's bind will report the error.
      LOG.atDebug().setCause(e).log("Cannot set SO_REUSEPORT");
    }
  }

  /** Tunes the socket for TLS or plaintext clients. */
  void setTls(boolean tls) {
    if (channel.isOpen()) {
      SocketDefaults.setMaxSegmentSize(channel, tls);
    }
  }

  /** Returns the listeners, newest first. Thread-safe. */
  List<PortListener> listeners() {
    return listeners;
  }

  void add(PortListener listener) {
    listeners.addFirst(listener);
  }

  /** Removes a listener. The future succeeds once the socket is closed, if it was the last one. */
  Future<Void> remove(PortListener listener) {
    listeners.remove(listener);
    if (listeners.isEmpty()) {
      close();
      return closePromise;
    }
    updateAccepting();
    return proxy.controlExecutor().newSucceededFuture(null);
  }

  private void close() {
    boolean freedAtNextSelect = channel instanceof NioServerSocketChannel && channel.isActive();
    var closed = channel.close();
    if (freedAtNextSelect) {
      // The JDK keeps the address bound until the event loop selects again, so a virtual cluster
      // that gets the port in the same reload could not bind it. A task that the event loop
      // schedules for itself runs after that select.
      closed.addListener(
          _ -> reportCloseAfter(eventLoop().schedule(() -> {}, 1, TimeUnit.MILLISECONDS)));
    } else {
      reportCloseAfter(closed);
    }
  }

  private void reportCloseAfter(Future<?> future) {
    whenDone(future, proxy.controlExecutor(), () -> closePromise.trySuccess(null));
  }

  /** Connections that are not accepted wait in the kernel backlog. */
  void updateAccepting() {
    var controller = acceptController;
    if (controller != null) {
      controller.setAccepting(listeners.stream().anyMatch(PortListener::isAccepting));
    }
  }

  /** Returns whether accepting is paused after a failure. Thread-safe. */
  boolean isPaused() {
    var controller = acceptController;
    return controller != null && controller.isPaused();
  }

  /** Returns the event loop that accepts connections. Thread-safe. */
  EventLoop eventLoop() {
    return channel.eventLoop();
  }
}
