package dev.sluice.bench.process;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/** A proxy process and a client for its management API. */
public final class BenchProxyProcess implements AutoCloseable {

  /** The bearer token that the proxy must be configured with. */
  public static final String TOKEN = UUID.randomUUID().toString();

  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(2);
  private static final int OK = 200;
  private static final double NANOS_PER_SECOND = 1e9;

  /** Matches the in-flight request count in a virtual cluster's status. */
  private static final Pattern IN_FLIGHT =
      Pattern.compile("\"(?:requestsInFlight|inFlight)\"\\s*:\\s*(\\d+)");

  private final OwnedProcess process;
  private final HttpClient http;
  private final String baseUrl;
  private final double secondsUntilReady;

  private BenchProxyProcess(OwnedProcess process, HttpClient http, String baseUrl, long startNanos)
      throws IOException, InterruptedException {
    this.process = process;
    this.http = http;
    this.baseUrl = baseUrl;
    awaitReady();
    this.secondsUntilReady = (System.nanoTime() - startNanos) / NANOS_PER_SECOND;
  }

  /** Starts the proxy and waits until it is ready. */
  public static BenchProxyProcess start(List<String> command, Path output, int managementPort)
      throws IOException, InterruptedException {
    var http = HttpClient.newBuilder().connectTimeout(TIMEOUT).build();
    long startNanos = System.nanoTime();
    var process = OwnedProcess.start(command, output);
    try {
      return new BenchProxyProcess(process, http, "http://127.0.0.1:" + managementPort, startNanos);
    } catch (Throwable t) {
      process.close();
      throw t;
    }
  }

  public double secondsUntilReady() {
    return secondsUntilReady;
  }

  private void awaitReady() throws IOException, InterruptedException {
    long deadline = System.nanoTime() + TIMEOUT.toNanos();
    while (!isReady()) {
      if (!process.isAlive() || System.nanoTime() > deadline) {
        throw new IOException("The proxy did not become ready. Log: " + process.logTail());
      }
      Thread.sleep(POLL_INTERVAL);
    }
  }

  private boolean isReady() throws InterruptedException {
    try {
      return http.send(request("/readyz").build(), BodyHandlers.ofString()).statusCode() == OK;
    } catch (IOException _) {
      return false; // The port is not open yet.
    }
  }

  /** Waits until at least {@code count} requests are in flight. */
  public void awaitInFlight(int count) throws IOException, InterruptedException {
    await(
        "%d requests in flight".formatted(count),
        body -> {
          var matcher = IN_FLIGHT.matcher(body);
          return matcher.find() && Integer.parseInt(matcher.group(1)) >= count;
        });
  }

  public void awaitStopped() throws IOException, InterruptedException {
    await("a stopped cluster", body -> body.contains("\"stopped\""));
  }

  private void await(String description, Predicate<String> condition)
      throws IOException, InterruptedException {
    long deadline = System.nanoTime() + TIMEOUT.toNanos();
    String body = get("/api/v1/virtual-clusters/c0");
    while (!condition.test(body)) {
      if (System.nanoTime() > deadline) {
        throw new IOException(
            "Timed out after %ds waiting for %s. Last status: %s"
                .formatted(TIMEOUT.toSeconds(), description, body));
      }
      Thread.sleep(POLL_INTERVAL);
      body = get("/api/v1/virtual-clusters/c0");
    }
  }

  public void post(String path) throws IOException, InterruptedException {
    send(request(path).POST(BodyPublishers.noBody()).build());
  }

  /** Makes the proxy reload its file, and waits for the reload to complete. */
  public void reload() throws IOException, InterruptedException {
    send(request("/api/v1/reload").POST(BodyPublishers.noBody()).build());
  }

  private String get(String path) throws IOException, InterruptedException {
    return send(request(path).build());
  }

  private String send(HttpRequest request) throws IOException, InterruptedException {
    var response = http.send(request, BodyHandlers.ofString());
    if (response.statusCode() != OK) {
      throw new IOException(
          "%s returned HTTP %d: %s"
              .formatted(request.uri(), response.statusCode(), response.body()));
    }
    return response.body();
  }

  private HttpRequest.Builder request(String path) {
    return HttpRequest.newBuilder(URI.create(baseUrl + path))
        .header("Authorization", "Bearer " + TOKEN)
        .timeout(TIMEOUT);
  }

  @Override
  public void close() {
    http.close();
    process.close();
  }
}
