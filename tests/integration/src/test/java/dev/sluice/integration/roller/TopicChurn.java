// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.roller;

import static dev.sluice.integration.fixture.JavaClients.getResult;

import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;

/** Creates a topic every few seconds, and deletes the previous one. */
final class TopicChurn implements AutoCloseable {

  private static final String PREFIX = "short-lived-";
  private static final int PARTITIONS = 2;
  private static final short REPLICAS = 3;
  private static final int INTERVAL_SECONDS = 3;

  private final Admin admin;
  private final ScheduledExecutorService scheduler = Executors.newSingleThreadScheduledExecutor();
  private final AtomicInteger attempts = new AtomicInteger();
  private final AtomicInteger replacedTopics = new AtomicInteger();

  TopicChurn(Admin admin) {
    this.admin = admin;
    var _ = scheduler.scheduleWithFixedDelay(this::replace, 0, INTERVAL_SECONDS, TimeUnit.SECONDS);
  }

  /** Returns how often a topic was created and its predecessor was deleted. */
  int replacedTopics() {
    return replacedTopics.get();
  }

  private void replace() {
    int number = attempts.incrementAndGet();
    try {
      var topic = new NewTopic(PREFIX + number, PARTITIONS, REPLICAS);
      getResult(admin.createTopics(List.of(topic)).all());
      getResult(admin.deleteTopics(List.of(PREFIX + (number - 1))).all());
      replacedTopics.incrementAndGet();
    } catch (ExecutionException | TimeoutException _) {
      // The first topic has no predecessor, and any request can fail while a node restarts.
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }

  @Override
  public void close() {
    scheduler.shutdownNow();
  }
}
