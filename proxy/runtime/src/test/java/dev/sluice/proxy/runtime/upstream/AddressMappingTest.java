// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.upstream;

import static dev.sluice.proxy.runtime.ProxyOperations.awaitResult;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.localcluster.ports.FreePorts;
import dev.sluice.proxy.filter.api.ApiSelector;
import dev.sluice.proxy.lifecycle.quiesce.DrainCounts;
import dev.sluice.proxy.protocol.Endpoint;
import dev.sluice.proxy.protocol.MetadataProbeCodec;
import dev.sluice.proxy.runtime.ConfigOverrides;
import dev.sluice.proxy.runtime.KafkaFrames;
import dev.sluice.proxy.runtime.ProxyFixture;
import dev.sluice.proxy.runtime.ProxyOperations;
import dev.sluice.proxy.runtime.ScriptedFilter;
import dev.sluice.proxy.runtime.StubBroker;
import dev.sluice.proxy.runtime.TestSocket;
import dev.sluice.proxy.runtime.config.LimitsConfig;
import dev.sluice.proxy.runtime.config.VirtualClusterConfig;
import dev.sluice.proxy.runtime.metrics.DisconnectCause;
import dev.sluice.proxy.runtime.reload.ReloadReport.Outcome;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Clock;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.HeartbeatResponseData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseBroker;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.message.SaslHandshakeResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.RequestHeader;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests brokers whose advertised names do not resolve. */
class AddressMappingTest {
  private static final Endpoint FIRST = new Endpoint("First.temporary.test", 9092);
  private static final Endpoint SECOND = new Endpoint("second.temporary.test", 9092);

  /** A broker that counts the heartbeats that it gets. */
  private static final class Broker implements AutoCloseable {
    private final AtomicInteger heartbeats = new AtomicInteger();
    private final StubBroker stub = new StubBroker(this::serve, this::serveDiscovery);
    private volatile String clusterId = "own";
    private volatile boolean requiresSasl;
    private volatile boolean stalled;
    private volatile int nodeId = -1;
    private volatile boolean listsSecond = true;

    private void serveDiscovery(TestSocket peer) throws IOException {
      if (requiresSasl) {
        return;
      }
      peer.write(KafkaFrames.response(ApiKeys.METADATA, MetadataProbeCodec.VERSION, 0, metadata()));
      serve(peer);
    }

    private MetadataResponseData metadata() {
      var metadata = new MetadataResponseData().setClusterId(clusterId);
      metadata
          .brokers()
          .add(
              new MetadataResponseBroker()
                  .setNodeId(1)
                  .setHost(FIRST.host())
                  .setPort(FIRST.port()));
      metadata
          .brokers()
          .add(
              new MetadataResponseBroker()
                  .setNodeId(2)
                  .setHost(SECOND.host())
                  .setPort(SECOND.port()));
      metadata.brokers().removeIf(broker -> broker.nodeId() == 2 && !listsSecond);
      return metadata;
    }

    private void serve(TestSocket peer) throws IOException {
      for (var next = peer.tryReadFrame(); next.isPresent(); next = peer.tryReadFrame()) {
        var frame = ByteBuffer.wrap(next.get());
        var api = ApiKeys.forId(frame.getShort(4));
        ApiMessage response =
            switch (api) {
              case SASL_HANDSHAKE -> new SaslHandshakeResponseData();
              case SASL_AUTHENTICATE -> new SaslAuthenticateResponseData();
              case METADATA -> metadata();
              case API_VERSIONS -> apiVersions(frame);
              default -> {
                heartbeats.incrementAndGet();
                yield new HeartbeatResponseData();
              }
            };
        if (!stalled) {
          peer.write(KafkaFrames.response(api, frame.getShort(6), frame.getInt(8), response));
        }
      }
    }

    /** Rejects the ID of another node, if this broker has one. */
    private ApiMessage apiVersions(ByteBuffer frame) {
      var request = frame.duplicate().position(Integer.BYTES);
      short version = RequestHeader.parse(request).apiVersion();
      int expected = new ApiVersionsRequestData(new ByteBufferAccessor(request), version).nodeId();
      boolean wrong = nodeId >= 0 && expected >= 0 && expected != nodeId;
      return new ApiVersionsResponseData()
          .setErrorCode(wrong ? Errors.REBOOTSTRAP_REQUIRED.code() : 0);
    }

    @Override
    public void close() throws IOException {
      stub.close();
    }
  }

  @AutoClose private final Broker first = new Broker();
  @AutoClose private final Broker second = new Broker();
  @AutoClose private final Broker moved = new Broker();
  private final int port = FreePorts.allocateRange(ProxyFixture.NODES + 1);
  private final Map<Endpoint, Endpoint> pairs =
      new HashMap<>(
          Map.of(
              new Endpoint("first.temporary.TEST.", 9092),
              first.stub.endpoint(),
              SECOND,
              second.stub.endpoint()));

  @Test
  void shouldMapConnectionsOfClientsProbesAndFilters() throws Exception {
    var filter = new ScriptedFilter(ApiSelector.NONE);
    var config = ConfigOverrides.withAddressMappings(ScriptedFilter.addTo(config(), filter), pairs);
    try (var proxy = start(config);
        var client = TestSocket.connect(proxy.node(2))) {
      heartbeat(client);
      assertThat(second.heartbeats).hasValue(1);

      awaitResult(
          filter.factoryContext().kafkaClient().send(new HeartbeatRequestData(), (short) 4));
      await().until(() -> proxy.status().upstream().status() == UpstreamHealth.Status.HEALTHY);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void shouldMoveOneBrokerAndKeepOtherConnections(boolean sasl) throws Exception {
    try (var proxy = start(config());
        var unaffected = connect(proxy.node(1), sasl);
        var affected = connect(proxy.node(2), sasl)) {
      int connectionsToFirst = first.stub.connectionCount();
      pairs.put(SECOND, moved.stub.endpoint());

      var reload = proxy.proxy().reload(List.of(config()));
      if (sasl) {
        assertThat(affected.tryReadFrame()).isEmpty();
        affected.socket().close();
      }
      assertThat(awaitResult(reload).outcome()).isEqualTo(Outcome.APPLIED);

      heartbeat(unaffected);
      assertThat(first.stub.connectionCount()).isEqualTo(connectionsToFirst);
      if (sasl) {
        connect(proxy.node(2), true).close();
      } else {
        heartbeat(affected);
      }
      assertThat(moved.heartbeats).hasValue(1);
      assertThat(second.heartbeats).hasValue(1);
    }
  }

  @Test
  void shouldCloseOnlyConnectionThatIsStuckAtReplacedAddress() throws Exception {
    var config =
        ProxyFixture.clusterConfig(
            ProxyFixture.NAME, List.of(FIRST), port, LimitsConfig.DEFAULT, Duration.ofMillis(100));
    try (var proxy = start(ConfigOverrides.withAddressMappings(config, pairs));
        var unaffected = connect(proxy.node(1), false);
        var affected = connect(proxy.node(2), false)) {
      first.stalled = true;
      second.stalled = true;
      unaffected.write(KafkaFrames.heartbeat(4));
      affected.write(KafkaFrames.heartbeat(4));
      await().until(() -> first.heartbeats.get() == 2 && second.heartbeats.get() == 2);

      pairs.put(SECOND, moved.stub.endpoint());
      awaitResult(
          proxy.proxy().reload(List.of(ConfigOverrides.withAddressMappings(config, pairs))));

      assertThat(ProxyOperations.awaitDrainReport(proxy).counts())
          .isEqualTo(new DrainCounts(1, 0, 1, 1));
      assertThat(affected.tryReadFrame()).isEmpty();
    }
  }

  @Test
  void shouldReportPairOfAnotherClusterBeforeAnyClientUsesIt() throws Exception {
    second.clusterId = "other";
    try (var proxy = start(config())) {
      var broker =
          await()
              .until(
                  () ->
                      proxy.status().upstream().brokers().stream()
                          .filter(
                              health ->
                                  health.address().equals(SECOND) && health.reachable().isPresent())
                          .findFirst(),
                  Optional::isPresent)
              .orElseThrow();

      assertThat(broker.isReachable()).isFalse();
      assertThat(broker.lastError().orElseThrow().message())
          .contains("belongs to Kafka cluster other");
    }
  }

  @Test
  void shouldTryPairOfBrokerThatIsNotListed() throws Exception {
    moved.clusterId = "other";
    try (var proxy = start(config())) {
      pairs.put(new Endpoint("stopped.temporary.test", 9092), moved.stub.endpoint());

      assertRejected(proxy, "does not belong to Kafka cluster own");
    }
  }

  @Test
  void shouldRejectChangeThatCutsOffWorkingBroker() throws Exception {
    try (var proxy = start(config())) {
      var unused = new Endpoint("127.0.0.1", FreePorts.allocate());
      pairs.put(SECOND, unused);
      assertRejected(proxy, SECOND + " (via " + unused + "): connection refused");

      pairs.remove(SECOND);
      assertRejected(proxy, SECOND + ": no such host");

      second.stub.stopAccepting();
      pairs.put(SECOND, unused);
      assertThat(awaitResult(proxy.proxy().reload(List.of(config()))).outcome())
          .as("the broker is down anyway")
          .isEqualTo(Outcome.APPLIED);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void shouldRejectPairThatLeadsToAnotherCluster(boolean bootstrapServer) throws Exception {
    moved.clusterId = "other";
    try (var proxy = start(config())) {
      var replaced = bootstrapServer ? first : second;
      replaced.stub.stopAccepting();
      pairs.replaceAll(
          (_, connectTo) ->
              connectTo.equals(replaced.stub.endpoint()) ? moved.stub.endpoint() : connectTo);

      assertRejected(proxy, "(via " + moved.stub.endpoint() + ")");
    }
  }

  @Test
  void shouldMoveBootstrapServerWithUnreadableClusterIdOnlyIfIdIsConfigured() throws Exception {
    first.requiresSasl = true;
    moved.requiresSasl = true;
    try (var proxy = start(config())) {
      connect(proxy.node(1), true).close();
      pairs.replaceAll(
          (_, connectTo) ->
              connectTo.equals(first.stub.endpoint()) ? moved.stub.endpoint() : connectTo);

      assertRejected(proxy, "Set targetCluster.clusterId, which is own");

      var pinned =
          ConfigOverrides.withAddressMappings(
              ConfigOverrides.withClusterId(config(), "own"), pairs);
      assertThat(awaitResult(proxy.proxy().reload(List.of(pinned))).outcome())
          .isEqualTo(Outcome.APPLIED);
    }
  }

  @Test
  void shouldRejectReloadThatLeadsToAnotherBroker() {
    moved.nodeId = 3;
    try (var proxy = start(config())) {
      pairs.put(SECOND, moved.stub.endpoint());

      assertRejected(proxy, "another broker than broker 2");
    }
  }

  @Test
  void shouldRejectReloadThatLeadsStoppedBrokersClientsToAnother() throws Exception {
    first.nodeId = 1;
    try (var proxy = start(config())) {
      await().until(() -> proxy.status().upstream().status() == UpstreamHealth.Status.HEALTHY);
      second.stub.stopAccepting();
      first.listsSecond = false;
      pairs.put(SECOND, first.stub.endpoint());

      assertRejected(proxy, "another broker than broker 2");
    }
  }

  @Test
  void shouldAcceptCorrectedPairWhileItsBrokerIsDown() throws Exception {
    second.nodeId = 1;
    try (var proxy = start(config())) {
      await().until(() -> proxy.status().upstream().status() == UpstreamHealth.Status.DEGRADED);
      pairs.put(SECOND, new Endpoint("127.0.0.1", FreePorts.allocate()));

      assertThat(awaitResult(proxy.proxy().reload(List.of(config()))).outcome())
          .isEqualTo(Outcome.APPLIED);
    }
  }

  @Test
  void shouldRefuseClientsOfSwappedTunnelUntilItIsCorrected() throws Exception {
    second.nodeId = 1;
    try (var proxy = start(config())) {
      await().until(() -> proxy.status().upstream().status() == UpstreamHealth.Status.DEGRADED);
      try (var client = TestSocket.connect(proxy.node(2))) {
        client.write(KafkaFrames.heartbeat(1)).assertReset();
      }
      assertThat(second.heartbeats).hasValue(0);

      second.nodeId = 2;
      await().until(() -> proxy.status().upstream().status() == UpstreamHealth.Status.HEALTHY);
      connect(proxy.node(2), false).close();
    }
  }

  @Test
  void shouldResetClientIfTunnelClosesBeforeFirstResponse() throws Exception {
    var handshake = new SaslHandshakeRequestData().setMechanism("PLAIN");
    try (var tunnel = new StubBroker(TestSocket::readFrame, _ -> {})) {
      pairs.put(SECOND, tunnel.endpoint());
      try (var proxy = start(config());
          var client = TestSocket.connect(proxy.node(2))) {
        client.write(KafkaFrames.request(ApiKeys.SASL_HANDSHAKE, 1, 1, handshake)).assertReset();
      }
    }
  }

  @Test
  void shouldSendNoRequestThroughPairOfAnotherCluster() throws Exception {
    second.clusterId = "other";
    try (var proxy = start(config())) {
      try (var client = TestSocket.connect(proxy.node(2))) {
        client.write(KafkaFrames.heartbeat(1)).assertReset();
      }

      proxy.awaitDisconnect(DisconnectCause.WRONG_CLUSTER);
      assertThat(second.heartbeats).hasValue(0);
    }
  }

  private void assertRejected(ProxyFixture proxy, String reason) {
    var report = awaitResult(proxy.proxy().reload(List.of(config())));
    assertThat(report.outcome()).isNotEqualTo(Outcome.APPLIED);
    assertThat(report.toString()).contains("addressMappings", reason);
  }

  private VirtualClusterConfig config() {
    return ConfigOverrides.withAddressMappings(
        ProxyFixture.clusterConfig(ProxyFixture.NAME, FIRST, port), pairs);
  }

  private static ProxyFixture start(VirtualClusterConfig config) {
    var proxy = ProxyFixture.start(config, Clock.systemUTC());
    proxy.awaitServing(ProxyFixture.NAME);
    return proxy;
  }

  private static TestSocket connect(Endpoint address, boolean sasl) throws IOException {
    var client = TestSocket.connect(address);
    if (sasl) {
      var handshake = new SaslHandshakeRequestData().setMechanism("PLAIN");
      client.write(KafkaFrames.request(ApiKeys.SASL_HANDSHAKE, 1, 1, handshake)).readFrame();
      client
          .write(
              KafkaFrames.request(
                  ApiKeys.SASL_AUTHENTICATE, 2, 2, new SaslAuthenticateRequestData()))
          .readFrame();
    }
    heartbeat(client);
    return client;
  }

  private static void heartbeat(TestSocket client) throws IOException {
    client.write(KafkaFrames.heartbeat(3)).readFrame();
  }
}
