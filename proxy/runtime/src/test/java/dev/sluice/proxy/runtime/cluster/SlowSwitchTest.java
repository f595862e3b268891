// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.cluster;

import static dev.sluice.proxy.runtime.ProxyFixture.NAME;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.localcluster.ports.FreePorts;
import dev.sluice.proxy.filter.api.ApiSelector;
import dev.sluice.proxy.filter.api.RequestFilterResult;
import dev.sluice.proxy.lifecycle.VirtualClusterFailurePolicy;
import dev.sluice.proxy.lifecycle.VirtualClusterState;
import dev.sluice.proxy.runtime.ConfigOverrides;
import dev.sluice.proxy.runtime.KafkaFrames;
import dev.sluice.proxy.runtime.ProxyFixture;
import dev.sluice.proxy.runtime.ProxyOperations;
import dev.sluice.proxy.runtime.ScriptedFilter;
import dev.sluice.proxy.runtime.StubBroker;
import dev.sluice.proxy.runtime.TestLimits;
import dev.sluice.proxy.runtime.config.DrainConfig;
import dev.sluice.proxy.runtime.config.LimitsConfig;
import dev.sluice.proxy.runtime.config.VirtualClusterConfig;
import dev.sluice.proxy.runtime.reload.ReloadReport.Outcome;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests connections whose requests are still in flight when a switch reaches its timeout. */
class SlowSwitchTest {

  private final CountDownLatch mayRespond = new CountDownLatch(1);
  private final CountDownLatch received = new CountDownLatch(1);
  private final ScriptedFilter filter = newFilter();
  private final StubBroker broker =
      new StubBroker(
          client -> {
            mayRespond.await();
            StubBroker.echo(client);
          });
  private final VirtualClusterConfig config =
      ScriptedFilter.addTo(
          ProxyFixture.clusterConfig(
              NAME,
              List.of(broker.endpoint()),
              FreePorts.allocateRange(ProxyFixture.NODES + 1),
              LimitsConfig.DEFAULT,
              Duration.ofMillis(100)),
          filter);

  @AfterEach
  void tearDown() throws IOException {
    mayRespond.countDown();
    broker.close();
  }

  @ParameterizedTest
  @EnumSource(
      value = ApiKeys.class,
      names = {"HEARTBEAT", "JOIN_GROUP"})
  void shouldKeepWaitingUnlessChangeRestrictsAccess(ApiKeys api) throws Exception {
    var request = KafkaFrames.request(api, 4, 1, api.messageType.newRequest());
    try (var proxy = start();
        var client = proxy.connect()) {
      client.write(request);
      await().until(() -> broker.connectionCount() == 1);

      restart(proxy);
      client.write(KafkaFrames.heartbeat(2));
      restart(proxy);
      reload(proxy, ConfigOverrides.withFilters(config, List.of()));
      mayRespond.countDown();

      assertThat(client.readFrame()).isEqualTo(KafkaFrames.echoResponse(request));
      assertThat(client.readFrame()).isEqualTo(KafkaFrames.echoResponse(KafkaFrames.heartbeat(2)));
      await().untilAsserted(() -> assertThat(filter.closeCount).hasValue(3));
      assertThat(proxy.status().connections()).isEqualTo(1);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"in place", "handover", "drain", "stop"})
  void shouldCloseWaitingConnectionWhenLaterChangeRestrictsAccess(String mode) throws Exception {
    try (var proxy = start();
        var client = proxy.connect()) {
      client.write(KafkaFrames.heartbeat(1));
      await().until(() -> broker.connectionCount() == 1);
      restart(proxy);
      assertThat(proxy.status().connections()).isEqualTo(1);

      var moved = ProxyFixture.gatewayConfig("127.0.0.1", FreePorts.allocateRange(3));
      switch (mode) {
        case "in place" -> reload(proxy, ScriptedFilter.addTo(config, filter, newFilter()));
        case "handover" -> reload(proxy, config.withGateways(List.of(moved)));
        case "drain" ->
            reload(proxy, ScriptedFilter.addTo(config, filter, newFilter().rewritingNames()));
        default -> ProxyOperations.awaitResult(proxy.proxy().drain(NAME));
      }

      assertThat(client.tryReadFrame()).isEmpty();
      await().until(() -> proxy.status().lastDrain().orElseThrow().counts().forceClosed() == 1);
      await().until(() -> filter.closeCount.get() >= 2);
    }
  }

  @ParameterizedTest
  @EnumSource(
      value = ApiKeys.class,
      names = {"JOIN_GROUP", "SYNC_GROUP"})
  void shouldKeepGroupWaitWhenFilterIsAdded(ApiKeys api) throws Exception {
    var kept = new ScriptedFilter(ApiSelector.NONE.withRequests(api).withResponses(api));
    var added =
        new ScriptedFilter(ApiSelector.NONE.withRequests(ApiKeys.HEARTBEAT))
            .onRequest((_, _) -> RequestFilterResult.close("denied"));
    var response = KafkaFrames.response(api, 4, 1, api.messageType.newResponse());
    try (var coordinator = coordinator(response);
        var proxy = ProxyFixture.serving(coordinator, kept);
        var client = proxy.connect()) {
      client.write(KafkaFrames.request(api, 4, 1, api.messageType.newRequest()));
      received.await();
      var running = proxy.status().config();

      reload(proxy, ScriptedFilter.addTo(running, kept, added));
      assertThat(kept.closeCount).as("filters closed before their response").hasValue(0);
      mayRespond.countDown();

      assertThat(client.readFrame()).isEqualTo(response);
      assertThat(kept.responseIds).containsExactly(1);
      await().untilAsserted(() -> assertThat(kept.closeCount).hasValue(1));
      assertThat(client.write(KafkaFrames.heartbeat(2)).tryReadFrame())
          .as("denied by the new filter")
          .isEmpty();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void shouldEndGroupWaitEarlyOnlyIfNewFilterSelectsItsResponse(boolean selects) throws Exception {
    var api = ApiKeys.JOIN_GROUP;
    var added =
        new ScriptedFilter(ApiSelector.NONE.withResponses(selects ? api : ApiKeys.CREATE_TOPICS));
    var response = KafkaFrames.response(api, 4, 1, new JoinGroupResponseData());
    try (var coordinator = coordinator(response);
        var proxy =
            ProxyFixture.servingWithDrain(
                coordinator, DrainConfig.ofTimeout(Duration.ofSeconds(3)));
        var client = proxy.connect()) {
      client.write(KafkaFrames.request(api, 4, 1, api.messageType.newRequest()));
      received.await();

      reload(proxy, ScriptedFilter.addTo(proxy.status().config(), added));
      mayRespond.countDown();

      var body =
          new JoinGroupResponseData(
              KafkaFrames.responseBody(api, 4, client.readFrame()), (short) 4);
      assertThat(Errors.forCode(body.errorCode()))
          .isEqualTo(selects ? Errors.NOT_COORDINATOR : Errors.NONE);
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  void shouldNotWaitForRequestThatClientHasAbandoned(int acks) throws Exception {
    try (var echo =
            new StubBroker(
                socket -> {
                  socket.socket().setSoTimeout(0);
                  StubBroker.echo(socket);
                });
        var proxy = ProxyFixture.serving(echo);
        var client = proxy.connect()) {
      InPlaceSwitchTest.assertRoundTrip(client, 1);
      var request = KafkaFrames.produce(2, acks, 1_000);
      client.write(request, 0, request.length - 1);
      proxy.awaitRequestsInFlight(1);
      ProxyOperations.awaitResult(proxy.proxy().drain(NAME));
      proxy.awaitQuiescing();

      client.disconnect();

      proxy.awaitState(NAME, VirtualClusterState.Stopped.class);
    }
  }

  /** Returns a broker that holds the first request, as during a rebalance. */
  private StubBroker coordinator(byte[] response) {
    return new StubBroker(
        client -> {
          client.readFrame();
          received.countDown();
          mayRespond.await();
          client.write(response).readToEnd();
        });
  }

  private static ScriptedFilter newFilter() {
    return new ScriptedFilter(ApiSelector.NONE.withRequests(ApiKeys.CREATE_TOPICS));
  }

  private ProxyFixture start() {
    var proxy =
        ProxyFixture.start(
            TestLimits.NETWORK, VirtualClusterFailurePolicy.DEFAULT, List.of(config));
    proxy.awaitServing(NAME);
    return proxy;
  }

  private static void restart(ProxyFixture proxy) {
    ProxyOperations.awaitResult(proxy.proxy().restart(NAME, RestartMode.KEEP_CONNECTIONS));
    ProxyOperations.awaitReloadComplete(proxy);
  }

  private static void reload(ProxyFixture proxy, VirtualClusterConfig next) {
    var request = List.of(next);
    assertThat(ProxyOperations.awaitResult(proxy.proxy().reload(request)).outcome())
        .isEqualTo(Outcome.APPLIED);
  }
}
