// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.sluice.localcluster.ports.LoopbackAliases;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;

/** Opens more connections than an HTTP server allows, and keeps them from timing out. */
public final class HttpFlood implements AutoCloseable {

  public static final Duration TIMEOUT = Duration.ofMinutes(1);

  private static final int CLIENTS = 540;

  /** What each connection sends first, and then repeatedly. */
  public enum Attack {
    BLANK_LINES("\r\n", "\r\n"),
    SLOW_HEADERS("GET /livez HTTP/1.1\r\nX: ", "x"),
    SLOW_BODY("GET /livez HTTP/1.1\r\nHost: a\r\nContent-Length: 9999999\r\n\r\n", "x"),
    KEEP_ALIVE("", "GET /livez HTTP/1.1\r\nHost: a\r\n\r\n"),
    SLOW_TLS_HANDSHAKE("\026\003\001\077\000", "\001");

    private final String first;
    private final String repeated;

    Attack(String first, String repeated) {
      this.first = first;
      this.repeated = repeated;
    }
  }

  private final ExecutorService clients = Executors.newVirtualThreadPerTaskExecutor();
  private final AtomicInteger connected = new AtomicInteger();
  private final AtomicInteger closed = new AtomicInteger();

  private HttpFlood() {}

  /** Floods from 127.0.0.2, and reconnects whenever the server closes a connection. */
  public static HttpFlood fromOtherAddress(int port, Attack attack) {
    assumeTrue(LoopbackAliases.exist(), LoopbackAliases.SKIP_REASON);
    return start(InetAddress.ofLiteral("127.0.0.2"), port, attack, true);
  }

  /** Floods from the test's own address, without reconnecting. */
  public static HttpFlood fromSameAddress(int port, Attack attack) {
    return start(InetAddress.getLoopbackAddress(), port, attack, false);
  }

  private static HttpFlood start(InetAddress source, int port, Attack attack, boolean reconnect) {
    var flood = new HttpFlood();
    for (int i = 0; i < CLIENTS; i++) {
      flood.clients.execute(
          () -> {
            do {
              flood.holdConnection(source, port, attack);
              flood.closed.incrementAndGet();
            } while (reconnect && !Thread.currentThread().isInterrupted());
          });
    }
    try {
      await("the server is at its limit, and makes room for new connections")
          .atMost(Duration.ofMinutes(2))
          .until(() -> flood.connected.get() >= CLIENTS && flood.closed.get() > 0);
    } catch (RuntimeException e) {
      flood.close();
      throw e;
    }
    return flood;
  }

  private void holdConnection(InetAddress source, int port, Attack attack) {
    try (var socket = new Socket(InetAddress.getLoopbackAddress(), port, source, 0)) {
      connected.incrementAndGet();
      socket.setSoLinger(true, 0);
      socket.setSoTimeout(5000);
      socket.getOutputStream().write((attack.first + attack.repeated).getBytes(ISO_8859_1));
      while (true) {
        try {
          socket.getInputStream().readAllBytes();
          return;
        } catch (SocketTimeoutException _) {
          socket.getOutputStream().write(attack.repeated.getBytes(ISO_8859_1));
        }
      }
    } catch (IOException _) {
      // The server has closed the connection, or the flood has ended.
    }
  }

  @Override
  public void close() {
    clients.shutdownNow();
    clients.close();
  }
}
