package dev.sluice.audit;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/** Controls the started clients of an audit. Not thread-safe. */
final class RunningClients {

  private final List<AuditedClient> clients = new ArrayList<>();

  void board(PendingClient berth) {
    var client = berth.client().get();
    clients.add(client);
    client.start();
  }

  void keepTo(int recordsPerSecond) {
    clients.forEach(client -> client.keepTo(recordsPerSecond));
  }

  /** Stops all producers concurrently, so that none keeps sending while another flushes. */
  void rest() throws InterruptedException {
    atOnce(AuditedClient::rest);
  }

  /** Closes all clients concurrently. Idempotent. */
  void leave() throws InterruptedException {
    try {
      atOnce(AuditedClient::leave);
    } finally {
      clients.clear();
    }
  }

  private interface Order {
    void give(AuditedClient client) throws InterruptedException;
  }

  private void atOnce(Order order) throws InterruptedException {
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      List<Future<?>> given = new ArrayList<>();
      for (AuditedClient client : clients) {
        given.add(
            threads.submit(
                () -> {
                  order.give(client);
                  return null;
                }));
      }
      for (Future<?> one : given) {
        one.get();
      }
    } catch (ExecutionException e) {
      throw new IllegalStateException(
          "Expected a client to leave within its limit, found " + e.getCause(), e);
    }
  }
}
