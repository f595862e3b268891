// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.drain;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.proxy.lifecycle.VirtualClusterState;
import dev.sluice.proxy.runtime.KafkaFrames;
import dev.sluice.proxy.runtime.ProxyFixture;
import dev.sluice.proxy.runtime.StubBroker;
import dev.sluice.proxy.runtime.config.ShutdownConfig;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class ShutdownDelayTest {

  private static final ShutdownConfig LONG_DELAY = new ShutdownConfig(Duration.ofHours(1), false);

  @Test
  void shouldServeOldAndNewConnectionsDuringDelay() throws Exception {
    try (var broker = StubBroker.echo();
        var proxy = ProxyFixture.servingWithShutdown(broker, LONG_DELAY)) {
      try (var client = proxy.connect()) {
        var _ = proxy.proxy().stop("first");
        await().until(proxy.proxy()::isStopping);

        var request = KafkaFrames.heartbeat(1);
        assertThat(client.write(request).readFrame()).isEqualTo(KafkaFrames.echoResponse(request));
        ProxyFixture.assertEchoedAt(proxy.bootstrap());
        assertThat(proxy.status().lifecycle().state())
            .isInstanceOf(VirtualClusterState.Serving.class);
      } finally {
        var _ = proxy.proxy().stop("second", Duration.ZERO);
      }
      assertThat(proxy.awaitShutdown().reason()).isEqualTo("first");
    }
  }

  @Test
  void shouldShutDownWhenDelayHasPassed() throws Exception {
    var delay = Duration.ofMillis(300);
    try (var broker = StubBroker.echo();
        var proxy = ProxyFixture.servingWithShutdown(broker, new ShutdownConfig(delay, false))) {
      long startNanos = System.nanoTime();
      proxy.stop();
      assertThat(Duration.ofNanos(System.nanoTime() - startNanos)).isGreaterThanOrEqualTo(delay);
      ProxyFixture.assertRefusedAt(proxy.bootstrap());
    }
  }

  @Test
  void shouldSkipDelayWhenNoVirtualClusterIsRunning() throws Exception {
    try (var broker = StubBroker.echo();
        var proxy = ProxyFixture.servingWithShutdown(broker, LONG_DELAY)) {
      var _ = proxy.proxy().drain(ProxyFixture.NAME);
      proxy.awaitState(ProxyFixture.NAME, VirtualClusterState.Stopped.class);
      assertThat(proxy.stop().byFailurePolicy()).isFalse();
    }
  }
}
