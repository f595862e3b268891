// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.proxy.api;

import dev.sluice.app.http.Json;
import dev.sluice.app.proxy.config.FailureWebhookConfig;
import dev.sluice.app.proxy.config.FailureWebhookConfig.Argument;
import dev.sluice.proxy.lifecycle.TransitionResult;
import dev.sluice.proxy.lifecycle.VirtualClusterLifecycle;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Failed;
import dev.sluice.proxy.runtime.cluster.LifecycleListener;
import dev.sluice.proxy.runtime.metrics.MetricDefinition;
import dev.sluice.proxy.runtime.metrics.MetricDefinition.Label;
import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Posts to a webhook when a virtual cluster fails, and again when its retries are exhausted.
 *
 * <p>Delivery is asynchronous and never delays a transition. Undeliverable messages are logged and
 * counted.
 */
public final class FailureWebhook implements LifecycleListener, AutoCloseable {

  /** Further messages are dropped while the endpoint is slow. */
  static final int QUEUE_CAPACITY = 100;

  static final int MAX_ATTEMPTS = 3;

  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(3);
  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(5);

  private static final Duration INITIAL_BACKOFF = Duration.ofMillis(500);

  /** Time allowed for delivering queued messages at shutdown. */
  private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(5);

  private static final Logger LOG = LoggerFactory.getLogger(FailureWebhook.class);

  private static final List<String> OUTCOMES = List.of("delivered", "failed", "dropped");

  private static final MetricDefinition DELIVERIES =
      MetricDefinition.counter(
          "sluice.failure.webhooks",
          "Number of webhook notifications about failed virtual clusters, by delivery outcome.",
          "Detect missed notifications: `failed` and `dropped` ones were not delivered.",
          Label.of("outcome", "The delivery outcome", OUTCOMES.stream()));

  private record Payload(
      String text,
      String event,
      String virtualCluster,
      Instant at,
      int attempts,
      String code,
      String message) {}

  private final FailureWebhookConfig config;
  private final boolean retriesEnabled;
  private final MeterRegistry registry;
  private final HttpClient http = HttpClient.newBuilder().connectTimeout(CONNECT_TIMEOUT).build();
  private final ExecutorService sender;

  /**
   * Creates the webhook.
   *
   * @param retriesEnabled whether failed virtual clusters are retried automatically
   */
  public FailureWebhook(
      FailureWebhookConfig config, boolean retriesEnabled, MeterRegistry registry) {
    this.config = config;
    this.retriesEnabled = retriesEnabled;
    this.registry = registry;
    // Register at zero, because Prometheus does not count a series' first sample as an increase.
    OUTCOMES.forEach(outcome -> DELIVERIES.newCounter(outcome).register(registry));
    this.sender =
        new ThreadPoolExecutor(
            1,
            1,
            0,
            TimeUnit.SECONDS,
            new ArrayBlockingQueue<>(QUEUE_CAPACITY),
            Thread.ofVirtual().name("sluice-failure-webhook").factory(),
            (_, _) -> recordOutcome("dropped"));
  }

  @Override
  public void onTransition(
      VirtualClusterLifecycle before, VirtualClusterLifecycle after, TransitionResult result) {
    // Not every transition to the failed state is escalated; only the failure callback sends.
  }

  @Override
  public void onFailed(VirtualClusterLifecycle snapshot, Failed state) {
    enqueue("failed", snapshot.name(), state);
    if (retriesEnabled && state.retryDecision().nextRetry().isEmpty()) {
      enqueue("retries_exhausted", snapshot.name(), state);
    }
  }

  private void enqueue(String event, String name, Failed failed) {
    var arguments = config.args().stream().map(a -> argumentValue(a, name, failed)).toArray();
    var failure = failed.failure();
    var payload =
        new Payload(
            config.messageFormat().formatted(arguments),
            event,
            name,
            failure.at(),
            failed.attempts(),
            failure.code(),
            failure.cause());
    sender.execute(() -> deliver(payload));
  }

  private static String argumentValue(Argument argument, String name, Failed failed) {
    return switch (argument) {
      case VIRTUAL_CLUSTER -> name;
      case EXCEPTION_MESSAGE -> failed.failure().cause();
    };
  }

  private void deliver(Payload payload) {
    try {
      sendWithRetries(payload);
    } catch (InterruptedException _) {
      // Interrupted by close() after its timeout.
    }
  }

  private void sendWithRetries(Payload payload) throws InterruptedException {
    var backoff = INITIAL_BACKOFF;
    var error = "";
    for (int attempt = 1; attempt <= MAX_ATTEMPTS; attempt++) {
      error = trySend(payload);
      if (error.isEmpty()) {
        recordOutcome("delivered");
        return;
      }
      Thread.sleep(backoff);
      backoff = backoff.multipliedBy(2);
    }
    recordOutcome("failed");
    // Log only the host, because the path or query may contain a secret.
    LOG.atWarn()
        .addKeyValue("virtualCluster", payload.virtualCluster())
        .addKeyValue("host", config.url().getHost())
        .addKeyValue("attempts", MAX_ATTEMPTS)
        .addKeyValue("error", error)
        .log("Failed to deliver the failure webhook notification");
  }

  /** Returns the error, or an empty string on success. */
  private String trySend(Payload payload) throws InterruptedException {
    var request =
        HttpRequest.newBuilder(config.url())
            .timeout(REQUEST_TIMEOUT)
            .header("Content-Type", "application/json")
            .POST(BodyPublishers.ofString(Json.serialize(payload)))
            .build();
    try {
      var status = http.send(request, BodyHandlers.discarding()).statusCode();
      return status / 100 == 2 ? "" : "HTTP status " + status;
    } catch (IOException e) {
      return e.getClass().getSimpleName();
    }
  }

  private void recordOutcome(String outcome) {
    DELIVERIES.newCounter(outcome).register(registry).increment();
  }

  /** Waits up to five seconds for queued messages, then stops the sender. */
  @Override
  public void close() {
    sender.shutdown();
    try {
      sender.awaitTermination(CLOSE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
    sender.shutdownNow();
    http.shutdownNow();
  }
}
