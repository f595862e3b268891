// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import dev.sluice.localcluster.ports.FreePorts;
import dev.sluice.proxy.lifecycle.TransitionResult;
import dev.sluice.proxy.lifecycle.VirtualClusterLifecycle;
import dev.sluice.proxy.runtime.ProxyFixture;
import dev.sluice.proxy.runtime.ProxyOperations;
import dev.sluice.proxy.runtime.ReloadSteps;
import dev.sluice.proxy.runtime.StubBroker;
import dev.sluice.proxy.runtime.TestLimits;
import dev.sluice.proxy.runtime.config.NetworkConfig;
import dev.sluice.proxy.runtime.listener.GatewayEndpoint;
import dev.sluice.proxy.runtime.metrics.DisconnectCause;
import dev.sluice.proxy.runtime.net.AcceptedConnection;
import io.netty.channel.ChannelPipeline;
import io.netty.channel.socket.nio.NioSocketChannel;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** An unexpected exception must not disable anything beyond the operation that threw it. */
class ExceptionIsolationTest {

  @Test
  void shouldNotWaitForConnectionWhoseSetupFailed() throws Exception {
    try (var broker = StubBroker.echo();
        var proxy = ProxyFixture.serving(broker)) {
      var generation =
          proxy.clusterManager().cluster(ProxyFixture.NAME).orElseThrow().generations().get(1);
      var endpoint =
          new GatewayEndpoint(
              new InetSocketAddress(0),
              Optional.empty(),
              generation.connections().context().gateways().getFirst(),
              OptionalInt.empty());
      var channel =
          new NioSocketChannel() {
            @Override
            public ChannelPipeline pipeline() {
              throw new OutOfMemoryError("injected");
            }
          };
      try {
        assertThatThrownBy(
                () -> generation.connections().tryAccept(AcceptedConnection.of(channel), endpoint))
            .hasMessage("injected");
        assertThat(generation.connections().isEmpty()).isTrue();
      } finally {
        channel.unsafe().closeForcibly();
      }
    }
  }

  @Test
  @Tag("integration")
  void shouldKeepEnforcingTimeoutsAfterPeriodicCheckThrows() throws Exception {
    var thrown = new AtomicBoolean();
    var failingAppender =
        new AppenderBase<ILoggingEvent>() {
          @Override
          protected void append(ILoggingEvent event) {
            if (thrown.compareAndSet(false, true)) {
              throw new OutOfMemoryError("injected");
            }
          }
        };
    failingAppender.start();
    var logger = (Logger) LoggerFactory.getLogger(VirtualClusterReporter.class);
    var timeout = Duration.ofMillis(300);
    var network =
        new NetworkConfig(
            1,
            TestLimits.NEVER,
            timeout,
            timeout,
            TestLimits.NEVER,
            TestLimits.NEVER,
            TestLimits.NEVER,
            timeout,
            NetworkConfig.DEFAULT.maxLoginPorts());
    try (var broker = StubBroker.echo();
        var proxy =
            ProxyFixture.serving(broker, ProxyFixture.Options.DEFAULT.withNetwork(network))) {
      logger.addAppender(failingAppender);
      // The periodic check logs the number of suppressed warnings, which makes the appender throw.
      var warnings =
          proxy
              .clusterManager()
              .cluster(ProxyFixture.NAME)
              .orElseThrow()
              .generations()
              .get(1)
              .connections()
              .context()
              .logLimiter();
      while (warnings.tryAcquire(DisconnectCause.BAD_REQUEST).isPresent()) {
        Thread.onSpinWait();
      }
      await().untilTrue(thrown);

      try (var client = proxy.connect()) {

        assertThat(client.readToEnd()).isEmpty();
      }
      proxy.awaitDisconnect(DisconnectCause.IDLE);
    } finally {
      logger.detachAppender(failingAppender);
    }
  }

  @Test
  void shouldAddAndRemoveClusterWhenListenerThrows() throws Exception {
    var calls = new AtomicInteger();
    var listener =
        new LifecycleListener() {
          @Override
          public void onTransition(
              VirtualClusterLifecycle before,
              VirtualClusterLifecycle after,
              TransitionResult result) {}

          @Override
          public void onAdded(String name) {
            calls.incrementAndGet();
            throw new IllegalStateException("injected");
          }

          @Override
          public void onRemoved(String name) {
            calls.incrementAndGet();
            throw new NoClassDefFoundError("injected");
          }
        };
    try (var broker = StubBroker.echo();
        var proxy =
            new ProxyFixture(
                ProxyFixture.clusterConfig("one", broker.endpoint(), FreePorts.allocateRange(3)),
                List.of(listener, listener))) {
      proxy.awaitServing("one");
      ProxyOperations.awaitResult(
          ReloadSteps.of(proxy.proxy())
              .add(
                  ProxyFixture.clusterConfig(
                      "two", broker.endpoint(), FreePorts.allocateRange(3))));
      proxy.awaitServing("two");
      ProxyOperations.awaitResult(ReloadSteps.of(proxy.proxy()).remove("two"));
      await("both listeners receive both events").until(() -> calls.get() == 4);
    }
  }
}
