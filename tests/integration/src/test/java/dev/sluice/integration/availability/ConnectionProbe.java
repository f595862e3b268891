// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.availability;

import dev.sluice.integration.fixture.JavaClients;
import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * Keeps opening connections and sends one request on each. Connecting alone would miss connections
 * that are reset in the accept queue of a closing listener.
 */
final class ConnectionProbe implements AutoCloseable {

  /** Opens a connection, waits for one response and closes it. */
  interface Attempt {
    void run() throws IOException;
  }

  private final ScheduledExecutorService executor = Executors.newScheduledThreadPool(2);
  private final List<String> failures = new CopyOnWriteArrayList<>();
  private final Timeline timeline;

  ConnectionProbe(Timeline timeline) {
    this.timeline = timeline;
  }

  /** Returns the response to a GET request on a new connection, and fails unless it is 200. */
  static String httpGet(String host, int port, String path) throws IOException {
    try (var socket = new Socket(host, port)) {
      socket.setSoTimeout((int) JavaClients.TIMEOUT.toMillis());
      var request = "GET " + path + " HTTP/1.0\r\nHost: localhost\r\nConnection: close\r\n\r\n";
      socket.getOutputStream().write(request.getBytes(StandardCharsets.UTF_8));
      var response = new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
      if (!response.startsWith(" 200", "HTTP/1.1".length())) {
        throw new IOException(
            "Unexpected response: " + response.lines().findFirst().orElse("none"));
      }
      return response;
    }
  }

  void start(String name, Duration pause, Attempt attempt) {
    var _ =
        executor.scheduleWithFixedDelay(
            () -> run(name, attempt), 0, pause.toMillis(), TimeUnit.MILLISECONDS);
  }

  private void run(String name, Attempt attempt) {
    try {
      attempt.run();
    } catch (IOException | RuntimeException | AssertionError e) {
      failures.add(name + ": " + e);
      timeline.add("probe of the " + name + " failed: " + e);
    }
  }

  /** Returns the attempts that were refused or got no response. */
  List<String> failures() {
    return List.copyOf(failures);
  }

  /** Waits for the current attempts. */
  @Override
  public void close() {
    executor.close();
  }
}
