package dev.sluice.integration.switchover;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import dev.sluice.localcluster.mirror.LocalMirror;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/** Serves the requests of a {@code stopCommand} and a {@code startCommand}. */
final class MirrorCommands implements AutoCloseable {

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

  MirrorCommands(LocalMirror mirror, String connector) throws IOException {
    this.mirror = mirror;
    this.connector = connector;
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.setExecutor(executor);
    server.createContext("/", this::handle);
    server.start();
  }

  String yaml() {
    var curl = "curl -fsS --noproxy 127.0.0.1 http://127.0.0.1:" + server.getAddress().getPort();
    return "{ stopCommand: '%s/stop', startCommand: '%s/start' }".formatted(curl, curl);
  }

  Gate holdNextStop(boolean afterStop) {
    var gate = new Gate(afterStop, new CompletableFuture<>(), new CompletableFuture<>());
    nextGate.set(gate);
    return gate;
  }

  private void handle(HttpExchange exchange) throws IOException {
    try (exchange) {
      if (exchange.getRequestURI().getPath().equals("/start")) {
        mirror.resume(connector);
      } else {
        stop();
      }
      exchange.sendResponseHeaders(204, -1);
    } catch (InterruptedException e) {
      throw new IOException(e);
    }
  }

  private void stop() throws IOException, InterruptedException {
    var gate = nextGate.getAndSet(null);
    if (gate == null || gate.afterStop() || gate.pass()) {
      mirror.stop(connector);
    }
    if (gate != null && gate.afterStop()) {
      var _ = gate.pass();
    }
  }

  @Override
  public void close() {
    server.stop(0);
    executor.shutdownNow();
  }
}
