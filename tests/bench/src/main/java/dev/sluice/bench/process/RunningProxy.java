// SPDX-License-Identifier: Apache-2.0
package dev.sluice.bench.process;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** A proxy process, and what can be measured from outside it. Requires Linux. */
public final class RunningProxy implements AutoCloseable {

  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(20);
  private static final HttpClient HTTP =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  private final List<String> command;
  private final OwnedProcess process;
  private final Path config;
  private final int port;
  private final int managementPort;

  private RunningProxy(
      List<String> command, OwnedProcess process, Path config, int port, int managementPort) {
    this.command = command;
    this.process = process;
    this.config = config;
    this.port = port;
    this.managementPort = managementPort;
  }

  /**
   * Starts a proxy and waits until it is ready.
   *
   * @param managementPort the port of Sluice's management API, or 0 for another proxy
   */
  static RunningProxy start(List<String> command, Path config, int port, int managementPort)
      throws IOException, InterruptedException {
    var process = OwnedProcess.start(command, Path.of(config + ".log"));
    var proxy = new RunningProxy(command, process, config, port, managementPort);
    long deadline = System.nanoTime() + TIMEOUT.toNanos();
    while (!proxy.isReady()) {
      if (!process.isAlive() || System.nanoTime() - deadline > 0) {
        process.close();
        throw new IOException("%s did not become ready: %s".formatted(command, process.logTail()));
      }
      Thread.sleep(POLL_INTERVAL);
    }
    return proxy;
  }

  /** Starts another Sluice with {@code --take-over}, and does not wait for the take-over. */
  public RunningProxy startSuccessor() throws IOException {
    var takeOver = new ArrayList<>(command);
    takeOver.add("--take-over");
    var successor = OwnedProcess.start(takeOver, Path.of(config + ".after-" + pid() + ".log"));
    return new RunningProxy(command, successor, config, port, managementPort);
  }

  private boolean isReady() throws InterruptedException {
    try {
      if (isSluice()) {
        var _ = send("GET", "/readyz");
      } else {
        new Socket(InetAddress.getLoopbackAddress(), port).close();
      }
      return true;
    } catch (IOException _) {
      return false;
    }
  }

  public boolean isSluice() {
    return managementPort != 0;
  }

  public Path config() {
    return config;
  }

  /** Returns the bootstrap port on the loopback address. */
  public int port() {
    return port;
  }

  public String bootstrapServers() {
    return "127.0.0.1:" + port;
  }

  public String managementUrl() {
    return "http://127.0.0.1:" + managementPort;
  }

  public long pid() {
    return process.pid();
  }

  /** Returns the CPU time of all threads, including the JIT compiler and the garbage collector. */
  public double cpuSeconds() {
    return CpuClock.seconds(pid());
  }

  public double residentBytes() throws IOException {
    return statusBytes("VmRSS:");
  }

  public double peakResidentBytes() throws IOException {
    return statusBytes("VmHWM:");
  }

  private double statusBytes(String key) throws IOException {
    var status = Files.readString(Path.of("/proc", Long.toString(pid()), "status"));
    return 1024 * Double.parseDouble(findLine(status, key).replaceAll("\\D", ""));
  }

  /** Returns the direct memory that Sluice has reserved for network buffers, used or not. */
  public double bufferBytes() throws IOException, InterruptedException {
    return gauge("sluice_buffer_memory_bytes");
  }

  /** Returns the bytes that Sluice's first virtual cluster has read and cannot forward yet. */
  public double heldBytes() throws IOException, InterruptedException {
    return gauge("sluice_memory_used_bytes");
  }

  private double gauge(String name) throws IOException, InterruptedException {
    var line = findLine(send("GET", "/metrics"), name);
    return Double.parseDouble(line.substring(line.lastIndexOf(' ') + 1));
  }

  private static String findLine(String text, String prefix) throws IOException {
    return text.lines()
        .filter(line -> line.startsWith(prefix))
        .findFirst()
        .orElseThrow(() -> new IOException("The proxy does not report " + prefix));
  }

  /** Makes Sluice reload its file, and returns the result as JSON. */
  public String reload() throws IOException, InterruptedException {
    return send("POST", "/api/v1/reload");
  }

  /** Calls Sluice's management API, and returns the body of the response. */
  public String send(String method, String path) throws IOException, InterruptedException {
    var uri = URI.create(managementUrl() + path);
    var request =
        HttpRequest.newBuilder(uri).method(method, BodyPublishers.noBody()).timeout(TIMEOUT);
    var response = HTTP.send(request.build(), BodyHandlers.ofString());
    if (response.statusCode() == 401) {
      var tokenFile = new ObjectMapper().readTree(response.body()).path("tokenFile").asText();
      request.header("Authorization", "Bearer " + Files.readString(Path.of(tokenFile)).strip());
      response = HTTP.send(request.build(), BodyHandlers.ofString());
    }
    if (response.statusCode() != 200) {
      throw new IOException(
          "%s returned HTTP %d: %s".formatted(uri, response.statusCode(), response.body()));
    }
    return response.body();
  }

  @Override
  public void close() {
    process.close();
  }
}
