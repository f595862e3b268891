// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.http;

import static dev.sluice.app.HttpFlood.TIMEOUT;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.app.HttpFlood;
import dev.sluice.app.HttpFlood.Attack;
import dev.sluice.app.roller.api.RollStatusServer;
import dev.sluice.roller.runtime.status.RollStatusTracker;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the limits that all HTTP servers share, on the roller's status server. */
@Tag("integration")
class HttpServerLimitsTest {

  private final List<Socket> sockets = new ArrayList<>();

  @TempDir private Path dir;

  @AfterEach
  void tearDown() throws IOException {
    for (var socket : sockets) {
      socket.close();
    }
  }

  @Test
  void shouldAnswerProbeWhileFloodReconnects() throws IOException {
    try (var server = start(() -> "");
        var _ = HttpFlood.fromOtherAddress(server.port(), Attack.BLANK_LINES)) {
      assertOk(get(server, "/livez"));
    }
  }

  @Test
  void shouldKeepRequestWithTokenDuringFloodFromSameAddress() throws IOException {
    var token = Optional.of(Files.writeString(dir.resolve("token"), "secret"));
    var scraping = new Semaphore(0);
    var finish = new Semaphore(0);
    Supplier<String> scrape =
        () -> {
          scraping.release();
          finish.acquireUninterruptibly();
          return "";
        };
    try (var server = RollStatusServer.start(0, token, new RollStatusTracker(), scrape)) {
      var withToken = get(server, "/metrics");
      await().atMost(TIMEOUT).until(scraping::tryAcquire);

      try (var _ = HttpFlood.fromSameAddress(server.port(), Attack.SLOW_HEADERS)) {
        assertOk(get(server, "/livez"));
      } finally {
        finish.release();
      }

      assertOk(withToken);
    }
  }

  @Test
  void shouldDiscardOldestUnreadResponsesBeyondLimit() throws IOException {
    var metrics = "x".repeat(12 << 20);
    try (var server = start(() -> metrics)) {
      for (int i = 0; i < 4; i++) {
        assertOk(get(server, "/metrics"));
      }

      assertThat(remainingBytes(sockets.getFirst())).isLessThan(metrics.length());
      assertThat(remainingBytes(sockets.getLast())).isGreaterThan(metrics.length());
    }
  }

  @Test
  void shouldBuildOneResponseAtOnceAndAnswerProbeMeanwhile() throws IOException {
    var building = new AtomicInteger();
    var mostAtOnce = new AtomicInteger();
    var finish = new Semaphore(0);
    Supplier<String> scrape =
        () -> {
          mostAtOnce.accumulateAndGet(building.incrementAndGet(), Math::max);
          finish.acquireUninterruptibly();
          building.decrementAndGet();
          return "";
        };
    try (var server = start(scrape)) {
      var scrapers = new ArrayList<Socket>();
      for (int i = 0; i < 20; i++) {
        scrapers.add(get(server, "/metrics"));
      }
      await().atMost(TIMEOUT).until(() -> building.get() >= 1);

      assertOk(get(server, "/livez"));

      finish.release(scrapers.size());
      for (var scraper : scrapers) {
        assertOk(scraper);
      }
      assertThat(mostAtOnce).hasValue(1);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"Authorization: Bearer secret", "X: without a token"})
  void shouldServeOnlyFewPipelinedRequests(String header) throws IOException {
    var token = Optional.of(Files.writeString(dir.resolve("token"), "secret"));
    try (var server = RollStatusServer.start(0, token, new RollStatusTracker(), () -> "");
        var socket = new Socket(InetAddress.getLoopbackAddress(), server.port())) {
      var request = "GET /metrics HTTP/1.1\r\nHost: localhost\r\n" + header + "\r\n\r\n";
      socket.getOutputStream().write(request.repeat(20).getBytes(US_ASCII));

      assertThat(
              new String(socket.getInputStream().readAllBytes(), US_ASCII).split("HTTP/1.1 ", -1))
          .hasSizeBetween(2, 5);
    }
  }

  private static RollStatusServer start(Supplier<String> scrape) {
    return RollStatusServer.start(0, Optional.empty(), new RollStatusTracker(), scrape);
  }

  private Socket get(RollStatusServer server, String path) throws IOException {
    var socket = new Socket(InetAddress.getLoopbackAddress(), server.port());
    sockets.add(socket);
    var request = "GET " + path + " HTTP/1.0\r\nHost: localhost\r\nAuthorization: Bearer secret";
    socket.getOutputStream().write((request + "\r\n\r\n").getBytes(US_ASCII));
    return socket;
  }

  private static void assertOk(Socket socket) throws IOException {
    socket.setSoTimeout((int) TIMEOUT.toMillis());
    assertThat(socket.getInputStream().readNBytes(12)).asString(US_ASCII).isEqualTo("HTTP/1.1 200");
  }

  private static long remainingBytes(Socket socket) {
    try {
      return socket.getInputStream().transferTo(OutputStream.nullOutputStream());
    } catch (IOException _) {
      return 0;
    }
  }
}
