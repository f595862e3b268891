// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.reload;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.integration.fixture.EmbeddedProxy;
import dev.sluice.integration.fixture.OpenSockets;
import dev.sluice.integration.fixture.RawKafkaClient;
import dev.sluice.proxy.protocol.Endpoint;
import java.io.IOException;
import java.time.Duration;
import org.apache.kafka.common.message.ApiVersionsRequestData;

/**
 * A snapshot of the resources that this process uses, for detecting leaks.
 *
 * @param sockets the open sockets, excluding retired listeners
 * @param threads the proxy's threads
 * @param series the metric series, excluding the per-API and per-broker series, which are
 *     registered lazily
 * @param buffers the unreleased Netty buffers
 */
record ResourceUsage(long sockets, long threads, long series, long buffers) {

  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  /** The maximum overcount of {@link LiveBufferCounter}. */
  private static final long BUFFER_TOLERANCE = 4;

  /** Allows for short-lived connections under load. */
  private static final long SOCKET_TOLERANCE = 12;

  static ResourceUsage measure(EmbeddedProxy proxy, LiveBufferCounter buffers) {
    long threads =
        Thread.getAllStackTraces().keySet().stream()
            .filter(thread -> thread.getName().startsWith("sluice-"))
            .count();
    long series =
        proxy.registry().getMeters().stream()
            .filter(meter -> meter.getId().getTag("api") == null)
            .filter(meter -> meter.getId().getTag("node_id") == null)
            .count();
    long retiredListeners =
        proxy.proxy().virtualClusters().stream()
            .mapToLong(status -> status.retiredPorts().size())
            .sum();
    return new ResourceUsage(
        OpenSockets.count() - retiredListeners, threads, series, buffers.count());
  }

  /** Measures after one client connection, so that lazily created resources are included. */
  static ResourceUsage measureAfterWarmup(
      EmbeddedProxy proxy, Endpoint endpoint, LiveBufferCounter buffers) throws IOException {
    // The first periodic check registers this gauge.
    await()
        .atMost(TIMEOUT)
        .until(
            () ->
                proxy.registry().find("sluice.login.problems").gauges().size()
                    == proxy.proxy().virtualClusters().size());
    long before = OpenSockets.count();
    try (var client = new RawKafkaClient(endpoint)) {
      var _ = client.sendAndReceive(new ApiVersionsRequestData(), (short) 0);
    }
    // The count may drop further if other sockets, such as those for broker discovery, have
    // closed.
    await("the connection is closed")
        .atMost(TIMEOUT)
        .until(OpenSockets::count, current -> current <= before);
    return measure(proxy, buffers);
  }

  /** Waits until usage under the same load is no higher than this snapshot. */
  void awaitNotExceededUnderLoad(EmbeddedProxy proxy, LiveBufferCounter bufferCounter) {
    await()
        .atMost(TIMEOUT)
        .untilAsserted(
            () -> {
              var current = measure(proxy, bufferCounter);
              assertThat(current.sockets)
                  .as("sockets")
                  .isLessThanOrEqualTo(sockets + SOCKET_TOLERANCE);
              assertThat(current.threads).as("threads").isLessThanOrEqualTo(threads);
              assertThat(current.series).as("series").isEqualTo(series);
            });
  }

  /** Waits for usage to return to this snapshot after the load has stopped. */
  void awaitReturnToBaseline(EmbeddedProxy proxy, LiveBufferCounter bufferCounter) {
    await()
        .atMost(TIMEOUT)
        .untilAsserted(
            () -> {
              var current = measure(proxy, bufferCounter);
              assertThat(current.sockets)
                  .as("sockets; open connections: %s", OpenSockets.describeConnections())
                  .isLessThanOrEqualTo(sockets);
              assertThat(current.threads).as("threads").isLessThanOrEqualTo(threads);
              assertThat(current.series).as("series").isEqualTo(series);
              assertThat(current.buffers)
                  .as("buffers")
                  .isLessThanOrEqualTo(buffers + BUFFER_TOLERANCE);
            });
  }
}
