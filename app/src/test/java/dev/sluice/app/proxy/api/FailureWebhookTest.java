// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.proxy.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpServer;
import dev.sluice.app.proxy.config.FailureWebhookConfig;
import dev.sluice.app.proxy.config.FailureWebhookConfig.Argument;
import dev.sluice.proxy.lifecycle.InitializationFailure;
import dev.sluice.proxy.lifecycle.LifecycleEvent.PrepareFailed;
import dev.sluice.proxy.lifecycle.RetryDecision;
import dev.sluice.proxy.lifecycle.VirtualClusterLifecycle;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Barrier;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Failed;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Setup;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("integration")
class FailureWebhookTest {

  private static final Instant NOW = Instant.parse("2026-01-01T00:00:00Z");

  private final SimpleMeterRegistry registry = new SimpleMeterRegistry();
  private final List<String> received = new CopyOnWriteArrayList<>();
  private final AtomicInteger remainingFailures = new AtomicInteger();
  private HttpServer webhookServer;

  @BeforeEach
  void setUp() throws IOException {
    webhookServer =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    webhookServer.createContext(
        "/",
        exchange -> {
          var body = new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8);
          var fail = remainingFailures.getAndUpdate(remaining -> Math.max(0, remaining - 1)) > 0;
          if (!fail) {
            received.add(body);
          }
          exchange.sendResponseHeaders(fail ? 500 : 204, -1);
          exchange.close();
        });
    webhookServer.start();
  }

  @AfterEach
  void tearDown() {
    webhookServer.stop(0);
  }

  @Test
  void shouldSendConfiguredMessageOnFailure() {
    reportFailure(false, new RetryDecision.RetryAt(NOW));

    assertThat(received)
        .singleElement()
        .asString()
        .contains("\"text\":\"orders failed with the port is busy\"", "\"event\":\"failed\"");
  }

  @Test
  void shouldSendSeparateEventWhenRetriesAreExhausted() {
    reportFailure(true, new RetryDecision.Exhausted());

    assertThat(received).hasSize(2);
    assertThat(received.get(1)).contains("\"event\":\"retries_exhausted\"");
  }

  @Test
  void shouldRetryFailedDelivery() {
    remainingFailures.set(1);

    reportFailure(false, new RetryDecision.Exhausted());

    assertThat(received).hasSize(1);
    assertThat(count("delivered")).isEqualTo(1);
  }

  @Test
  void shouldCountFailureWhenEndpointIsDown() {
    webhookServer.stop(0);

    reportFailure(false, new RetryDecision.Exhausted());

    assertThat(count("failed")).isEqualTo(1);
  }

  private void reportFailure(boolean retriesEnabled, RetryDecision retryDecision) {
    var url = URI.create("http://127.0.0.1:" + webhookServer.getAddress().getPort() + "/hook");
    var args = List.of(Argument.VIRTUAL_CLUSTER, Argument.EXCEPTION_MESSAGE);
    try (var webhook =
        new FailureWebhook(
            new FailureWebhookConfig(url, "%s failed with %s", args), retriesEnabled, registry)) {

      var before =
          VirtualClusterLifecycle.start("orders", Setup.FRESH, Barrier.OPEN, NOW).snapshot();
      var failure = new InitializationFailure(NOW, 1, 1, "port_busy", "the port is busy");
      var failed = before.handle(new PrepareFailed(failure, retryDecision), NOW);
      webhook.onFailed(failed.snapshot(), (Failed) failed.snapshot().state());
      await("all deliveries have completed")
          .atMost(Duration.ofSeconds(60))
          .until(
              () ->
                  count("delivered") + count("failed")
                      >= expectedMessages(retriesEnabled, retryDecision));
    }
  }

  private static int expectedMessages(boolean retriesEnabled, RetryDecision retryDecision) {
    return retriesEnabled && retryDecision instanceof RetryDecision.Exhausted ? 2 : 1;
  }

  private double count(String outcome) {
    return registry.counter("sluice.failure.webhooks", "outcome", outcome).count();
  }
}
