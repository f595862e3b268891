// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.proxy.api;

import dev.sluice.app.http.LimitedConnector;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.eclipse.jetty.server.ConnectionFactory;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.util.IO;
import org.jspecify.annotations.Nullable;

/**
 * A Jetty connector whose listening socket can be shared with another process during a take-over.
 *
 * <p>Jetty's own connector puts the socket into blocking mode, which would affect both processes,
 * and cannot start without accepting. Thread-safe.
 */
final class SharedSocketConnector extends LimitedConnector {

  private static final Duration POLL_INTERVAL = Duration.ofMillis(10);

  private final Selector selector;
  private final Object acceptLock = new Object();

  /** Unlike Jetty's endpoints, includes the connections that are still being set up. */
  private final Set<SocketChannel> connections = ConcurrentHashMap.newKeySet();

  private volatile @Nullable ServerSocketChannel channel;
  private volatile int localPort = -1;
  private boolean closed;

  SharedSocketConnector(Server server, ConnectionFactory... factories) {
    super(server, factories);
    try {
      this.selector = Selector.open();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Uses a non-blocking socket instead of binding, and waits for {@link #startAccepting}. */
  void inherit(ServerSocketChannel inherited, int port) {
    channel = inherited;
    localPort = port;
  }

  @Override
  public void open() throws IOException {
    if (channel == null) {
      var bound = openAcceptChannel();
      channel = bound;
      localPort = bound.socket().getLocalPort();
      bound.configureBlocking(false);
      startAccepting();
    }
  }

  void startAccepting() throws IOException {
    var socket = channel;
    if (socket != null) {
      socket.register(selector, SelectionKey.OP_ACCEPT);
      selector.wakeup();
    }
  }

  @Override
  public void accept(int acceptorId) throws IOException {
    selector.select(_ -> {});
    // The lock ensures that no connection is added after close returns.
    synchronized (acceptLock) {
      var socket = channel;
      var connection = closed || socket == null || !socket.isRegistered() ? null : socket.accept();
      if (connection != null) {
        connections.removeIf(other -> !other.isOpen());
        connections.add(connection);
        connection.configureBlocking(false);
        configure(connection.socket());
        getSelectorManager().accept(connection);
      }
    }
  }

  /**
   * Stops accepting and closes each connection after its next response, after a second without a
   * request, or at the timeout. Blocks until all are closed.
   */
  void drain(Duration timeout) throws InterruptedException {
    setIdleTimeout(getShutdownIdleTimeout());
    var _ = shutdown();
    long deadlineNanos = System.nanoTime() + timeout.toNanos();
    while (connections.stream().anyMatch(SocketChannel::isOpen)
        && System.nanoTime() - deadlineNanos < 0) {
      Thread.sleep(POLL_INTERVAL);
    }
    getConnectedEndPoints().forEach(IO::close);
  }

  @Override
  public boolean isOpen() {
    return channel != null && selector.isOpen();
  }

  @Override
  public int getLocalPort() {
    return localPort;
  }

  @Override
  public void close() {
    IO.close(selector);
    synchronized (acceptLock) {
      closed = true;
      IO.close(channel);
    }
  }
}
