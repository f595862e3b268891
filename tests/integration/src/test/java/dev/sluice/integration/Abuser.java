package dev.sluice.integration;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.protocol.Endpoint;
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
final class Abuser implements AutoCloseable {

  /** One abusive action. The random generator is seeded with the attempt number. */
  @FunctionalInterface
  interface Attempt {
    void by(Abuser abuser, SplittableRandom random) throws IOException;
  }

  private static final int AT_ONCE = 4;
  private static final long PAUSE_NANOS = 5_000_000;
  private static final int PATIENCE_MILLIS = 200;

  private final Attempt attempt;
  private final int mostHeld;
  private final AtomicLong attempts = new AtomicLong();
  private final AtomicLong connections = new AtomicLong();
  private final Deque<Socket> held = new ArrayDeque<>();
  private final Queue<Throwable> defects = new ConcurrentLinkedQueue<>();
  private final List<Thread> threads = new ArrayList<>();
  private volatile boolean over;

  private Abuser(Attempt attempt, int mostHeld) {
    this.attempt = attempt;
    this.mostHeld = mostHeld;
  }

  static Abuser start(Attempt attempt, int mostHeld) {
    var abuser = new Abuser(attempt, mostHeld);
    for (int i = 0; i < AT_ONCE; i++) {
      abuser.threads.add(Thread.ofPlatform().daemon().name("abuser").start(abuser::goOn));
    }
    return abuser;
  }

  private void goOn() {
    while (!over) {
      try {
        attempt.by(this, new SplittableRandom(attempts.incrementAndGet()));
      } catch (IOException _) {
        // The proxy is expected to close abusive connections.
      } catch (RuntimeException | AssertionError e) {
        defects.add(e);
        return;
      }
      LockSupport.parkNanos(PAUSE_NANOS);
    }
  }

  /** Opens a connection, closing the oldest one if too many are open. */
  Socket connect(Endpoint to) throws IOException {
    return connect(to, new Socket());
  }

  /** Opens a connection with the given {@code SO_RCVBUF}. */
  Socket connect(Endpoint to, int receiveBufferBytes) throws IOException {
    var socket = new Socket();
    socket.setReceiveBufferSize(receiveBufferBytes);
    return connect(to, socket);
  }

  private Socket connect(Endpoint to, Socket socket) throws IOException {
    keep(socket);
    socket.setTcpNoDelay(true);
    socket.setSoTimeout(PATIENCE_MILLIS);
    socket.connect(new InetSocketAddress(to.host(), to.port()));
    connections.incrementAndGet();
    return socket;
  }

  private void keep(Socket socket) throws IOException {
    Socket eldest = null;
    synchronized (held) {
      held.add(socket);
      if (held.size() > mostHeld) {
        eldest = held.remove();
      }
    }
    if (eldest != null) {
      eldest.close();
    }
  }

  long attempts() {
    return attempts.get();
  }

  long connections() {
    return connections.get();
  }

  @Override
  public void close() throws IOException {
    over = true;
    List<Socket> left;
    synchronized (held) {
      left = List.copyOf(held);
    }
    for (var socket : left) {
      socket.close();
    }
    try {
      for (var thread : threads) {
        thread.join();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    synchronized (held) {
      left = List.copyOf(held); // The threads may have opened more sockets before they stopped.
    }
    for (var socket : left) {
      socket.close();
    }
    assertThat(defects).as("defects of the test itself").isEmpty();
  }
}
