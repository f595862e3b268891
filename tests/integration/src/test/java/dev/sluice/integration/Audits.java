package dev.sluice.integration;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.audit.Audit;
import dev.sluice.audit.AuditPlan;
import dev.sluice.audit.ClientSelection;
import dev.sluice.audit.LogbackSource;
import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/**
 * Concurrent audits of two virtual clusters in one proxy.
 *
 * @param orders the audit of the virtual cluster that is reloaded
 * @param neighbour the audit of the unchanged virtual cluster
 */
record Audits(Audit orders, Audit neighbour) implements AutoCloseable {

  private static final Duration PATIENCE = Duration.ofSeconds(60);

  /** The number of producers that sustain the target rate even on a busy machine. */
  private static final int PRODUCERS = 3;

  /** Starts both audits and waits for their clients to warm up. */
  static Audits start(RunningProxy proxy, ClientSelection ofOrders, ClientSelection ofNeighbour)
      throws Exception {
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      var orders = threads.submit(() -> warm(proxy, ReloadStage.ORDERS, ofOrders));
      var neighbour = threads.submit(() -> warm(proxy, ReloadStage.NEIGHBOUR, ofNeighbour));
      try {
        return new Audits(orders.get(), neighbour.get());
      } catch (ExecutionException e) {
        close(orders);
        close(neighbour);
        throw e;
      }
    }
  }

  private static void close(Future<Audit> started) throws InterruptedException {
    try {
      started.get().close();
    } catch (ExecutionException _) {
      // The audit failed to start, so there is nothing to close.
    }
  }

  private static Audit warm(RunningProxy proxy, String name, ClientSelection clients)
      throws InterruptedException {
    var plan = AuditPlan.of(proxy.bootstrapServers(name)).withClients(clients);
    var audit = Audit.start(plan, new LogbackSource());
    assertThat(audit.awaitWarm(told -> System.out.println(name + ": " + told)))
        .as("clients of %s", name)
        .isEmpty();
    return audit;
  }

  /** Waits until about this many more records per producer have been sent. */
  void awaitLoad(int records) {
    awaitLoad(orders, records);
  }

  static void awaitLoad(Audit audit, int records) {
    long enough = audit.sent() + (long) records * PRODUCERS;
    await("load").atMost(PATIENCE).until(audit::sent, sent -> sent >= enough);
  }

  @Override
  public void close() {
    orders.close();
    neighbour.close();
  }
}
