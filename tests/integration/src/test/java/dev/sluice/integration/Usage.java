package dev.sluice.integration;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.protocol.Endpoint;
import java.io.IOException;
import java.time.Duration;
import org.apache.kafka.common.message.ApiVersionsRequestData;

/**
 * A snapshot of the resources that this process uses, for detecting leaks.
 *
 * @param sockets the open sockets, excluding retired listeners
 * @param threads the proxy's threads
 * @param series the metric series, excluding the per-API series, which are registered lazily
 * @param buffers the unreleased Netty buffers
 */
record Usage(long sockets, long threads, long series, long buffers) {

  private static final Duration PATIENCE = Duration.ofSeconds(60);

  /** The maximum overcount of {@link LiveBuffers}. */
  private static final long MISSED_BUFFERS = 4;

  /** Allows for short-lived connections under load. */
  private static final long PASSING_SOCKETS = 12;

  static Usage of(RunningProxy running, LiveBuffers buffers) {
    long threads =
        Thread.getAllStackTraces().keySet().stream()
            .filter(thread -> thread.getName().startsWith("sluice-"))
            .count();
    long series =
        running.registry().getMeters().stream()
            .filter(meter -> meter.getId().getTag("api") == null)
            .count();
    long lingering =
        running.proxy().virtualClusters().stream()
            .mapToLong(view -> view.lingeringPorts().size())
            .sum();
    return new Usage(OpenSockets.count() - lingering, threads, series, buffers.now());
  }

  /** Measures after one client connection, so that lazily created resources are included. */
  static Usage afterOneClient(RunningProxy running, Endpoint where, LiveBuffers buffers)
      throws IOException {
    long before = OpenSockets.count();
    try (var client = new RawClient(where)) {
      var _ = client.ask(new ApiVersionsRequestData(), (short) 0);
    }
    // The count may drop further if other sockets, such as those for broker discovery, have
    // closed.
    await("it has gone").atMost(PATIENCE).until(OpenSockets::count, now -> now <= before);
    return of(running, buffers);
  }

  /** Asserts that usage has not grown between two snapshots taken under load. */
  void assertNoLessThan(Usage later) {
    assertThat(later.sockets).as("sockets").isLessThanOrEqualTo(sockets + PASSING_SOCKETS);
    assertThat(later.threads).as("threads").isEqualTo(threads);
    assertThat(later.series).as("series").isEqualTo(series);
  }

  /** Waits for usage to return to this snapshot after the load has stopped. */
  void awaitAgain(RunningProxy running, LiveBuffers live) {
    await()
        .atMost(PATIENCE)
        .untilAsserted(
            () -> {
              var now = of(running, live);
              assertThat(now.sockets)
                  .as("sockets; connected are %s", OpenSockets.connected())
                  .isLessThanOrEqualTo(sockets);
              assertThat(now.threads).as("threads").isEqualTo(threads);
              assertThat(now.series).as("series").isEqualTo(series);
              assertThat(now.buffers).as("buffers").isLessThanOrEqualTo(buffers + MISSED_BUFFERS);
            });
  }
}
