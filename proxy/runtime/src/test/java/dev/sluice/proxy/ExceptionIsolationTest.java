package dev.sluice.proxy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import dev.sluice.lifecycle.LifecycleSnapshot;
import dev.sluice.lifecycle.TransitionResult;
import dev.sluice.lifecycle.VirtualClusterState;
import io.netty.channel.ChannelPipeline;
import io.netty.channel.socket.nio.NioSocketChannel;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** An unexpected exception must not disable anything beyond the operation that threw it. */
class ExceptionIsolationTest {

  @Test
  void shouldNotWaitForConnectionWhoseSetupFailed() throws Exception {
    try (var broker = StubBroker.echo();
        var proxy = ProxyUnderTest.inFrontOf(broker)) {
      var generation =
          proxy.proxy().host().host(ProxyUnderTest.NAME).orElseThrow().generations().get(1);
      var entrance =
          new GatewayEndpoint(
              new InetSocketAddress(0),
              Optional.empty(),
              generation.gateways().getFirst(),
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
                () ->
                    generation.connections().arrived(AcceptedConnection.unread(channel), entrance))
            .hasMessage("injected");
        assertThat(generation.connections().isEmpty()).isTrue();
      } finally {
        channel.unsafe().closeForcibly();
      }
    }
  }

  @Test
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
    var logger = (Logger) LoggerFactory.getLogger(VirtualCluster.class);
    var second = Duration.ofSeconds(1);
    var network = new NetworkConfig(1, second, second, second, second, second, second, second);
    try (var broker = StubBroker.echo();
        var proxy =
            ProxyUnderTest.inFrontOf(broker, ProxyUnderTest.Wish.DEFAULT.network(network))) {
      logger.addAppender(failingAppender);
      // The periodic check logs the number of suppressed warnings, which makes the appender throw.
      var warnings =
          proxy.proxy().host().host(ProxyUnderTest.NAME).orElseThrow().generations().get(1).log();
      await().until(() -> warnings.turn(DisconnectCause.BAD_REQUEST).isEmpty());
      await().untilTrue(thrown);

      try (var client = proxy.connect()) {
        client.socket().setSoTimeout(20_000);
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
          public void stepped(
              LifecycleSnapshot before, LifecycleSnapshot after, TransitionResult step) {}

          @Override
          public void added(String name) {
            calls.incrementAndGet();
            throw new IllegalStateException("injected");
          }

          @Override
          public void removed(String name) {
            calls.incrementAndGet();
            throw new NoClassDefFoundError("injected");
          }
        };
    try (var broker = StubBroker.echo();
        var proxy = ProxyUnderTest.inFrontOf(broker);
        var _ = proxy.proxy().listen(listener);
        var _ = proxy.proxy().listen(listener)) {
      Asked.of(
          proxy
              .proxy()
              .reconfiguration()
              .add(ProxyUnderTest.cluster("two", broker.endpoint(), FreePorts.inARow(3))));
      proxy.awaitState("two", VirtualClusterState.Serving.class);
      Asked.of(proxy.proxy().reconfiguration().remove("two"));
      await("both listeners receive both events").until(() -> calls.get() == 4);
    }
  }
}
