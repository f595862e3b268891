package dev.sluice.bench.scenario;

import dev.sluice.bench.process.RunningVariant;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;

/** Sends the dashboard's requests without a browser, which would compete for the CPUs. */
record DashboardClient(RunningVariant variant, int connections) {
  private static final Duration POLL_INTERVAL = Duration.ofSeconds(5);
  static final String CLUSTER = "/api/v1/virtual-clusters/bench";

  /** The requests of both the overview and the cluster page. */
  private static final List<String> POLLED_PATHS =
      List.of("/api/v1/virtual-clusters", "/api/v1/traffic", CLUSTER, CLUSTER + "/traffic");

  private static final String CONNECTIONS_PATH =
      CLUSTER + "/connections?sort=clientId&order=asc&limit=20";

  /** As in the dashboard, which pauses for 2 ms per connection before it lists them again. */
  private static final Duration PAUSE_PER_CONNECTION = Duration.ofMillis(2);

  private static final HttpClient HTTP =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  /** A measurement to take while the dashboard is open. */
  interface Measurement<T> {
    T run() throws IOException, InterruptedException;
  }

  /**
   * Polls during a measurement. The first poll is after half an interval, so that the number of
   * polls is proportional to the duration.
   */
  <T> T whileOpen(Measurement<T> measurement) throws IOException, InterruptedException {
    var finished = new CountDownLatch(1);
    var poller =
        new FutureTask<>(
            () -> {
              long delayMs = POLL_INTERVAL.toMillis() / 2;
              for (int poll = 0; !finished.await(delayMs, TimeUnit.MILLISECONDS); poll++) {
                refresh(poll % pollsPerCycle() == 0);
                delayMs = POLL_INTERVAL.toMillis();
              }
              return true;
            });
    try {
      Thread.ofPlatform().start(poller);
      var result = measurement.run();
      finished.countDown();
      poller.get();
      return result;
    } catch (ExecutionException e) {
      throw new IOException("Failed to refresh the dashboard", e.getCause());
    } finally {
      finished.countDown();
    }
  }

  /** Returns the time between two requests for the connection list. */
  Duration cycle() {
    return POLL_INTERVAL.multipliedBy(pollsPerCycle());
  }

  private long pollsPerCycle() {
    return Math.max(
        1, Math.ceilDiv(PAUSE_PER_CONNECTION.toMillis() * connections, POLL_INTERVAL.toMillis()));
  }

  private void refresh(boolean listConnections) throws IOException, InterruptedException {
    for (var path : POLLED_PATHS) {
      timeMs(path);
    }
    if (listConnections) {
      timeMs(CONNECTIONS_PATH);
    }
  }

  /** Sends a request and returns the time until its response has been read. */
  double timeMs(String path) throws IOException, InterruptedException {
    long startNanos = System.nanoTime();
    try (var body = open(path)) {
      var _ = body.readAllBytes();
    }
    return (System.nanoTime() - startNanos) / 1e6;
  }

  private InputStream open(String path) throws IOException, InterruptedException {
    var request =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + variant.managementPort() + path))
            .header("Accept-Encoding", "gzip")
            .timeout(Duration.ofMinutes(1))
            .build();
    var response = HTTP.send(request, BodyHandlers.ofInputStream());
    if (response.statusCode() != 200) {
      response.body().close();
      throw new IOException("%s returned HTTP %d".formatted(request.uri(), response.statusCode()));
    }
    return response.body();
  }
}
