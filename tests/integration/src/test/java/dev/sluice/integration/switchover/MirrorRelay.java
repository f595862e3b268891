package dev.sluice.integration.switchover;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import dev.sluice.localcluster.mirror.LocalMirror;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/** Passes a command's requests on to Kafka Connect, and can hold the one that stops the mirror. */
final class MirrorRelay implements AutoCloseable {

  /**
   * Holds one stop.
   *
   * @param proceed completed with false to drop the request, as if its process had died too
   */
  record Gate(
      boolean afterStop, CompletableFuture<Boolean> reached, CompletableFuture<Boolean> proceed) {

    boolean pass() {
      reached.complete(true);
      return proceed.completeOnTimeout(false, 5, TimeUnit.MINUTES).join();
    }
  }

  private final LocalMirror mirror;
  private final String connector;
  private final HttpServer server;
  private final ExecutorService executor = Executors.newVirtualThreadPerTaskExecutor();
  private final AtomicReference<@Nullable Gate> nextGate = new AtomicReference<>();

  MirrorRelay(LocalMirror mirror, String connector) throws IOException {
    this.mirror = mirror;
    this.connector = connector;
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.setExecutor(executor);
    server.createContext("/", this::handle);
    server.start();
  }

  String yaml() {
    return "{ connectUrl: 'http://127.0.0.1:%d', connector: '%s' }"
        .formatted(server.getAddress().getPort(), connector);
  }

  Gate holdNextStop(boolean afterStop) {
    var gate = new Gate(afterStop, new CompletableFuture<>(), new CompletableFuture<>());
    nextGate.set(gate);
    return gate;
  }

  private void handle(HttpExchange exchange) throws IOException {
    try (exchange) {
      var path = exchange.getRequestURI().getPath();
      if (path.endsWith("/stop")) {
        exchange.sendResponseHeaders(stop() ? 204 : 500, -1);
        return;
      }
      var request = new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8);
      var response = mirror.request(exchange.getRequestMethod(), path, request);
      exchange.sendResponseHeaders(200, 0);
      exchange.getResponseBody().write(response.getBytes(StandardCharsets.UTF_8));
    } catch (InterruptedException e) {
      throw new IOException(e);
    }
  }

  private boolean stop() throws IOException, InterruptedException {
    var gate = nextGate.getAndSet(null);
    if (gate != null && !gate.afterStop() && !gate.pass()) {
      return false;
    }
    mirror.stop(connector);
    return gate == null || !gate.afterStop() || gate.pass();
  }

  @Override
  public void close() {
    server.stop(0);
    executor.shutdownNow();
  }
}
