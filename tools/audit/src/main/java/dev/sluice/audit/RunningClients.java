// SPDX-License-Identifier: Apache-2.0
package dev.sluice.audit;

import dev.sluice.audit.client.AuditedClient;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/** Controls the started clients of an audit. Not thread-safe. */
final class RunningClients {

  private final List<AuditedClient> clients = new ArrayList<>();

  void start(ClientDefinition pendingClient) {
    var client = pendingClient.factory().get();
    clients.add(client);
    client.start();
  }

  void setRate(int recordsPerSecond) {
    clients.forEach(client -> client.setRate(recordsPerSecond));
  }

  /** Stops all producers concurrently, so that none keeps sending while another flushes. */
  void stopProducing() throws InterruptedException {
    runConcurrently(AuditedClient::stopProducing);
  }

  /** Closes all clients concurrently. Idempotent. */
  void close() throws InterruptedException {
    try {
      runConcurrently(AuditedClient::close);
    } finally {
      clients.clear();
    }
  }

  private interface ClientAction {
    void apply(AuditedClient client) throws InterruptedException;
  }

  private void runConcurrently(ClientAction action) throws InterruptedException {
    try (var executor = Executors.newVirtualThreadPerTaskExecutor()) {
      List<Future<?>> futures = new ArrayList<>();
      for (AuditedClient client : clients) {
        futures.add(
            executor.submit(
                () -> {
                  action.apply(client);
                  return null;
                }));
      }
      for (Future<?> future : futures) {
        future.get();
      }
    } catch (ExecutionException e) {
      throw new IllegalStateException("Failed to stop a client: " + e.getCause(), e);
    }
  }
}
