// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.filterchain;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import dev.sluice.localcluster.ports.FreePorts;
import dev.sluice.proxy.filter.api.ApiSelector;
import dev.sluice.proxy.filter.api.RequestFilterResult;
import dev.sluice.proxy.lifecycle.VirtualClusterFailurePolicy;
import dev.sluice.proxy.protocol.Endpoint;
import dev.sluice.proxy.runtime.KafkaFrames;
import dev.sluice.proxy.runtime.ProxyFixture;
import dev.sluice.proxy.runtime.ScriptedFilter;
import dev.sluice.proxy.runtime.StubBroker;
import dev.sluice.proxy.runtime.TestLimits;
import dev.sluice.proxy.runtime.TestSocket;
import dev.sluice.proxy.runtime.config.NetworkConfig;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.message.HeartbeatResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class FilterExecutionTest {
  private static final ApiSelector HEARTBEATS = ApiSelector.NONE.withRequests(ApiKeys.HEARTBEAT);

  private final CompletableFuture<Boolean> entered = new CompletableFuture<>();
  private final CompletableFuture<Boolean> released = new CompletableFuture<>();
  private final ScriptedFilter busy =
      new ScriptedFilter(HEARTBEATS)
          .onRequest(
              (_, body) -> {
                entered.complete(true);
                released.join();
                return RequestFilterResult.forward(body);
              });

  @AfterEach
  void release() {
    released.complete(true);
  }

  @Test
  void shouldTimeOutFilterThatHasNotReturned() throws Exception {
    try (var broker = StubBroker.echo();
        var proxy = ProxyFixture.serving(broker, busy.timeout(Duration.ofMillis(50)));
        var client = proxy.connect()) {
      assertThat(client.write(KafkaFrames.heartbeat(1)).tryReadFrame()).isEmpty();
      released.complete(true);
      assertThat(proxy.log().connectionWarnings())
          .singleElement()
          .asString()
          .contains("timed out after 50ms");
    }
  }

  @Test
  void shouldServeOtherVirtualClusterWhileFiltersAreBusy() throws Exception {
    int port = FreePorts.allocateRange(20);
    try (var broker = StubBroker.echo();
        var proxy =
            ProxyFixture.start(
                TestLimits.NETWORK,
                VirtualClusterFailurePolicy.DEFAULT,
                List.of(
                    ScriptedFilter.addTo(
                        ProxyFixture.clusterConfig("busy", broker.endpoint(), port), busy),
                    ScriptedFilter.addTo(
                        ProxyFixture.clusterConfig("other", broker.endpoint(), port + 10),
                        new ScriptedFilter(HEARTBEATS))))) {
      proxy.awaitServing("busy");
      proxy.awaitServing("other");
      try (var first = TestSocket.connect(new Endpoint("127.0.0.1", port));
          var second = TestSocket.connect(new Endpoint("127.0.0.1", port))) {
        for (int id = 0; id < 50; id++) {
          first.write(KafkaFrames.heartbeat(id));
          second.write(KafkaFrames.heartbeat(id));
        }
        await().until(entered::isDone);
        for (int i = 0; i < 2 * NetworkConfig.DEFAULT_WORKER_THREADS; i++) {
          ProxyFixture.assertEchoedAt(new Endpoint("127.0.0.1", port + 10));
        }
        released.complete(true);
        for (int id = 0; id < 50; id++) {
          assertThat(KafkaFrames.correlationIdOfResponse(first.readFrame())).isEqualTo(id);
          assertThat(KafkaFrames.correlationIdOfResponse(second.readFrame())).isEqualTo(id);
        }
      }
    }
  }

  @Test
  void shouldLogNameAndLocationOfFilterThatBlocks() throws Exception {
    try (var broker = StubBroker.echo();
        var proxy = ProxyFixture.serving(broker, busy);
        var client = proxy.connect().write(KafkaFrames.heartbeat(1))) {
      var name = proxy.status().config().filters().getFirst().name();

      await()
          .untilAsserted(
              () ->
                  assertThat(proxy.log().atLeast(Level.WARN))
                      .singleElement()
                      .asString()
                      .contains(
                          "Filter '" + name + "' has blocked a filter thread",
                          "at dev.sluice.proxy.runtime.filterchain.FilterExecutionTest"));

      released.complete(true);
      assertThat(KafkaFrames.correlationIdOfResponse(client.readFrame())).isEqualTo(1);
    }
  }

  @ParameterizedTest
  @CsvSource({"true, true", "true, false", "false, true", "false, false"})
  void shouldNotRunCallbacksOfKafkaRequestsOnEventLoop(boolean ownConnection, boolean brokerFails)
      throws Exception {
    var threadName = new CompletableFuture<String>();
    var filter = new ScriptedFilter(HEARTBEATS);
    filter.onRequest(
        (context, body) -> {
          var kafka = ownConnection ? filter.factoryContext().kafkaClient() : context.upstream();
          var result =
              kafka
                  .send(body, (short) 4)
                  .handle((_, _) -> threadName.complete(Thread.currentThread().getName()))
                  .thenCompose(_ -> RequestFilterResult.shortCircuit(new HeartbeatResponseData()));
          entered.complete(true);
          return result;
        });
    try (var broker =
            new StubBroker(
                client -> {
                  int id = KafkaFrames.correlationIdOfRequest(client.readFrame());
                  entered.join();
                  if (!brokerFails) {
                    client.write(
                        KafkaFrames.response(
                            ApiKeys.HEARTBEAT, 4, id, new HeartbeatResponseData()));
                    client.readToEnd();
                  }
                });
        var proxy = ProxyFixture.serving(broker, filter);
        var _ = proxy.connect().write(KafkaFrames.heartbeat(1))) {
      assertThat(threadName.get(1, TimeUnit.MINUTES)).startsWith("filter-");
    }
  }

  @Test
  void shouldLogStackTraceOfFilterFailure() throws Exception {
    var filter =
        new ScriptedFilter(HEARTBEATS)
            .onRequest(
                (_, _) -> {
                  throw new IllegalStateException("outer", new IOException("root cause"));
                });
    try (var broker = StubBroker.echo();
        var proxy = ProxyFixture.serving(broker, filter);
        var client = proxy.connect()) {
      assertThat(client.write(KafkaFrames.heartbeat(1)).tryReadFrame()).isEmpty();
      assertThat(proxy.log().connectionWarnings())
          .singleElement()
          .asString()
          .contains("at dev.sluice.proxy.runtime.filterchain.FilterExecutionTest", "root cause");
    }
  }
}
