// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.abuse;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.proxy.protocol.Endpoint;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/**
 * Repeats an abusive action on several threads until closed.
 *
 * <p>Attempts are paced so that they do not starve the other clients of CPU.
 */
final class AbusiveClient implements AutoCloseable {

  /** One abusive action. The random generator is seeded with the attempt number. */
  @FunctionalInterface
  interface Attempt {
    void run(AbusiveClient client, SplittableRandom random) throws IOException;
  }

  private static final int THREADS = 4;
  private static final long PAUSE_NANOS = 5_000_000;
  private static final int READ_TIMEOUT_MS = 200;

  private final Attempt attempt;
  private final int maxOpenSockets;
  private final AtomicLong attempts = new AtomicLong();
  private final AtomicLong connections = new AtomicLong();
  private final Deque<Socket> openSockets = new ArrayDeque<>();
  private final Queue<Throwable> unexpectedErrors = new ConcurrentLinkedQueue<>();
  private final List<Thread> threads = new ArrayList<>();
  private volatile boolean closed;

  private AbusiveClient(Attempt attempt, int maxOpenSockets) {
    this.attempt = attempt;
    this.maxOpenSockets = maxOpenSockets;
  }

  static AbusiveClient start(Attempt attempt, int maxOpenSockets) {
    var client = new AbusiveClient(attempt, maxOpenSockets);
    for (int i = 0; i < THREADS; i++) {
      client.threads.add(Thread.ofPlatform().daemon().name("abuser").start(client::runLoop));
    }
    return client;
  }

  private void runLoop() {
    while (!closed) {
      try {
        attempt.run(this, new SplittableRandom(attempts.incrementAndGet()));
      } catch (IOException _) {
        // The proxy is expected to close abusive connections.
      } catch (RuntimeException | AssertionError e) {
        unexpectedErrors.add(e);
        return;
      }
      LockSupport.parkNanos(PAUSE_NANOS);
    }
  }

  /** Opens a connection, closing the oldest one if too many are open. */
  Socket connect(Endpoint endpoint) throws IOException {
    return connect(endpoint, new Socket());
  }

  /** Opens a connection with the given {@code SO_RCVBUF}. */
  Socket connect(Endpoint endpoint, int receiveBufferBytes) throws IOException {
    var socket = new Socket();
    socket.setReceiveBufferSize(receiveBufferBytes);
    return connect(endpoint, socket);
  }

  private Socket connect(Endpoint endpoint, Socket socket) throws IOException {
    track(socket);
    socket.setTcpNoDelay(true);
    socket.setSoTimeout(READ_TIMEOUT_MS);
    socket.connect(new InetSocketAddress(endpoint.host(), endpoint.port()));
    connections.incrementAndGet();
    return socket;
  }

  private void track(Socket socket) throws IOException {
    Socket oldest = null;
    synchronized (openSockets) {
      openSockets.add(socket);
      if (openSockets.size() > maxOpenSockets) {
        oldest = openSockets.remove();
      }
    }
    if (oldest != null) {
      oldest.close();
    }
  }

  /** Returns whether more than half of the sockets have been used, which can exceed a limit. */
  boolean hasOpenedEnoughConnections() {
    return connections.get() > maxOpenSockets / 2;
  }

  @Override
  public void close() throws IOException {
    closed = true;
    List<Socket> remaining;
    synchronized (openSockets) {
      remaining = List.copyOf(openSockets);
    }
    for (var socket : remaining) {
      socket.close();
    }
    try {
      for (var thread : threads) {
        thread.join();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    synchronized (openSockets) {
      remaining =
          List.copyOf(openSockets); // The threads may have opened more sockets before they stopped.
    }
    for (var socket : remaining) {
      socket.close();
    }
    assertThat(unexpectedErrors).as("unexpected errors in the abusive client").isEmpty();
  }
}
