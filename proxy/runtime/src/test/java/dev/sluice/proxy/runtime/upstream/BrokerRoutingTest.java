// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.upstream;

import static dev.sluice.proxy.runtime.ConfigOverrides.withGateways;
import static dev.sluice.proxy.runtime.ConfigOverrides.withUpstream;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.localcluster.ports.FreePorts;
import dev.sluice.proxy.filter.api.ApiSelector;
import dev.sluice.proxy.lifecycle.VirtualClusterState;
import dev.sluice.proxy.lifecycle.VirtualClusterState.SwitchMode;
import dev.sluice.proxy.protocol.Endpoint;
import dev.sluice.proxy.protocol.MetadataProbeCodec;
import dev.sluice.proxy.runtime.KafkaFrames;
import dev.sluice.proxy.runtime.ProxyFixture;
import dev.sluice.proxy.runtime.ProxyOperations;
import dev.sluice.proxy.runtime.ScriptedFilter;
import dev.sluice.proxy.runtime.StubBroker;
import dev.sluice.proxy.runtime.TestSocket;
import dev.sluice.proxy.runtime.config.GatewayConfig;
import dev.sluice.proxy.runtime.config.GatewayConfig.NodeIdRange;
import dev.sluice.proxy.runtime.config.GatewayConfig.NodeRouting;
import dev.sluice.proxy.runtime.metrics.DisconnectCause;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseBroker;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.message.SaslHandshakeResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Routing to brokers that return metadata only to authenticated clients. */
class BrokerRoutingTest {

  /** The ApiVersions request that a client sends before its login, or version -1 for none. */
  enum ClientType {
    LIBRDKAFKA(3, 1),
    AIOKAFKA(0, 1),
    JAVA(0, Integer.MAX_VALUE - 7),
    KAFKAJS(2, 0),
    KAFKAJS_RECONNECTING(-1, 0);

    final int apiVersionsVersion;
    final int correlationId;

    ClientType(int apiVersionsVersion, int correlationId) {
      this.apiVersionsVersion = apiVersionsVersion;
      this.correlationId = correlationId;
    }
  }

  private static final byte[] LOGIN =
      KafkaFrames.request(ApiKeys.SASL_AUTHENTICATE, 2, 1, new SaslAuthenticateRequestData());
  private static final byte[] LOGIN_RESPONSE =
      KafkaFrames.response(ApiKeys.SASL_AUTHENTICATE, 2, 1, new SaslAuthenticateResponseData());
  private static final byte[] METADATA =
      KafkaFrames.request(
          ApiKeys.METADATA, MetadataProbeCodec.VERSION, 2, new MetadataRequestData());

  private final Map<Integer, Endpoint> advertised = new ConcurrentHashMap<>();
  private final Queue<ApiKeys> bootstrapReceived = new ConcurrentLinkedQueue<>();
  private final Queue<ApiKeys> otherReceived = new ConcurrentLinkedQueue<>();
  private final AtomicInteger lookups = new AtomicInteger();

  /** Completes with whether a broker responds to Metadata or disconnects. */
  private volatile CompletableFuture<Boolean> lookupAllowed =
      CompletableFuture.completedFuture(true);

  private final StubBroker bootstrap =
      new StubBroker(peer -> serve(peer, bootstrapReceived), _ -> {});
  private final StubBroker other = new StubBroker(peer -> serve(peer, otherReceived), _ -> {});

  @BeforeEach
  void advertiseBrokers() {
    advertised.put(1, bootstrap.endpoint());
    advertised.put(2, other.endpoint());
  }

  @AfterEach
  void closeBrokers() throws IOException {
    bootstrap.close();
    other.close();
  }

  static Stream<byte[]> brokerSpecificRequests() {
    return Stream.of(
        KafkaFrames.request(ApiKeys.API_VERSIONS, 5, 3, new ApiVersionsRequestData()),
        KafkaFrames.produce(3, 0, 0),
        KafkaFrames.produce(3, -1, 0),
        KafkaFrames.request(ApiKeys.FETCH, 12, 3, new FetchRequestData()),
        KafkaFrames.heartbeat(3));
  }

  @ParameterizedTest(name = "request {index}")
  @MethodSource("brokerSpecificRequests")
  void shouldNotForwardPipelinedRequestToWrongBroker(byte[] request) throws Exception {
    try (var proxy = ProxyFixture.serving(bootstrap)) {
      try (var client = TestSocket.connect(proxy.node(2))) {
        client.write(KafkaFrames.concat(LOGIN, request)).halfClose();
        assertThat(client.readToEnd()).isEqualTo(LOGIN_RESPONSE);
      }
      assertThat(bootstrapReceived).isEmpty();
      assertThat(heartbeat(proxy, 2)).isTrue();
      assertThat(otherReceived).containsExactly(ApiKeys.HEARTBEAT);
    }
  }

  @Test
  void shouldWarnAboutLostRecordsWhenReroutingClient() throws Exception {
    try (var proxy = ProxyFixture.serving(bootstrap);
        var client = login(proxy.node(2))) {
      assertThat(client.write(KafkaFrames.produce(3, 0, 0)).tryReadFrame()).isEmpty();

      assertThat(proxy.log().connectionWarnings())
          .singleElement()
          .asString()
          .contains("broker 2", "acks=0", "discovery.propertiesFile");
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"LIBRDKAFKA", "AIOKAFKA"})
  void shouldCloseMisroutedConnectionBeforeLoginCompletes(ClientType type) throws Exception {
    try (var proxy = ProxyFixture.serving(bootstrap)) {
      try (var client = TestSocket.connect(proxy.node(2))) {
        assertThat(startLogin(client, type).tryReadFrame()).isEmpty();
      }
      proxy.awaitDisconnect(DisconnectCause.REROUTED);
      assertThat(proxy.log().connectionWarnings())
          .singleElement()
          .asString()
          .contains("broker 2", "authentication error")
          .doesNotContain("are lost");

      try (var client = TestSocket.connect(proxy.node(2))) {
        assertThat(startLogin(client, type).readFrame()).isEqualTo(LOGIN_RESPONSE);
        client.write(KafkaFrames.heartbeat(3)).readFrame();
      }
      assertThat(otherReceived).containsExactly(ApiKeys.HEARTBEAT);
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"JAVA", "KAFKAJS", "KAFKAJS_RECONNECTING"})
  void shouldCompleteLoginOfJavaAndKafkaJsBeforeRerouting(ClientType type) throws Exception {
    try (var proxy = ProxyFixture.serving(bootstrap);
        var client = TestSocket.connect(proxy.node(2))) {
      assertThat(startLogin(client, type).readFrame()).isEqualTo(LOGIN_RESPONSE);
      assertThat(client.write(KafkaFrames.heartbeat(3)).tryReadFrame()).isEmpty();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void shouldCompleteLoginOnceRouteIsVerified(boolean filtered) throws Exception {
    var selector = ApiSelector.NONE.withResponses(ApiKeys.SASL_AUTHENTICATE);
    try (var proxy =
            filtered
                ? ProxyFixture.serving(bootstrap, new ScriptedFilter(selector))
                : ProxyFixture.serving(bootstrap);
        var client = TestSocket.connect(proxy.node(1))) {
      var heartbeat = KafkaFrames.heartbeat(3);
      startLogin(client, ClientType.LIBRDKAFKA).write(heartbeat);

      assertThat(client.readFrame()).isEqualTo(LOGIN_RESPONSE);
      assertThat(client.readFrame()).isEqualTo(KafkaFrames.echoResponse(heartbeat));
      assertThat(lookups).hasValue(1);
    }
  }

  @Test
  void shouldCompleteLoginWhenDrainStartsDuringRouteVerification() throws Exception {
    lookupAllowed = new CompletableFuture<>();
    try (var proxy = ProxyFixture.serving(bootstrap)) {
      try (var client = TestSocket.connect(proxy.node(1))) {
        startLogin(client, ClientType.LIBRDKAFKA);
        await().until(() -> lookups.get() == 1);
        ProxyOperations.awaitResult(proxy.proxy().drain(ProxyFixture.NAME));
        proxy.awaitQuiescing();
        lookupAllowed.complete(true);

        assertThat(client.readToEnd()).isEqualTo(LOGIN_RESPONSE);
      }
      assertThat(ProxyOperations.awaitDrainReport(proxy).counts().lostRequests()).isZero();
    }
  }

  @Test
  void shouldCloseMisroutedConnectionBeforeLegacyLoginCompletes() throws Exception {
    try (var proxy = ProxyFixture.serving(bootstrap)) {
      try (var client = TestSocket.connect(proxy.node(2))) {
        var handshake = new SaslHandshakeRequestData().setMechanism("PLAIN");
        client.write(KafkaFrames.request(ApiKeys.SASL_HANDSHAKE, 0, 0, handshake)).readFrame();
        byte[] token = {0, 0, 0, 4, 0, 'u', 0, 'p'};
        assertThat(client.write(token).tryReadFrame()).isEmpty();
      }
      proxy.awaitDisconnect(DisconnectCause.REROUTED);
    }
  }

  @Test
  void shouldNotCompleteLoginIfRouteVerificationFails() throws Exception {
    lookupAllowed = CompletableFuture.completedFuture(false);
    try (var proxy = ProxyFixture.serving(bootstrap)) {
      try (var client = TestSocket.connect(proxy.node(1))) {
        assertThat(startLogin(client, ClientType.LIBRDKAFKA).tryReadFrame()).isEmpty();
      }
      proxy.awaitDisconnect(DisconnectCause.UPSTREAM_UNREACHABLE);
    }
  }

  @Test
  void shouldKeepConnectionIfBootstrapServerIsRequestedBroker() throws Exception {
    try (var proxy = ProxyFixture.serving(bootstrap)) {
      assertThat(heartbeat(proxy, 1)).isTrue();
      assertThat(bootstrap.connectionCount()).isEqualTo(1);
    }
  }

  @Test
  void shouldRerouteUnauthenticatedConnectionWithoutClosingIt() throws Exception {
    try (var proxy = ProxyFixture.serving(bootstrap);
        var client = TestSocket.connect(proxy.node(2))) {
      client
          .write(KafkaFrames.request(ApiKeys.API_VERSIONS, 0, 1, new ApiVersionsRequestData()))
          .readFrame();
      client
          .write(KafkaFrames.concat(KafkaFrames.produce(2, 0, 0), KafkaFrames.heartbeat(3)))
          .readFrame();
      assertThat(otherReceived).containsExactly(ApiKeys.PRODUCE, ApiKeys.HEARTBEAT);
      assertThat(bootstrapReceived).isEmpty();
    }
  }

  @Test
  void shouldServeOnlyMetadataForBrokerThatIsNotInCluster() throws Exception {
    advertised.remove(2);
    try (var proxy = ProxyFixture.serving(bootstrap);
        var client = login(proxy.node(2))) {
      assertThat(client.write(METADATA).tryReadFrame()).isPresent();
      assertThat(client.write(KafkaFrames.heartbeat(3)).tryReadFrame()).isEmpty();
      assertThat(bootstrapReceived).isEmpty();
    }
  }

  @Test
  void shouldServeOnlyMetadataOnOldPortOfBrokerThatIsNoLongerExposed() throws Exception {
    try (var proxy = ProxyFixture.serving(bootstrap)) {
      var gateway =
          new GatewayConfig(
              "local",
              Optional.of("127.0.0.1"),
              proxy.bootstrap(),
              new NodeRouting.ByPort(proxy.node(1).port(), List.of(new NodeIdRange("all", 1, 1))),
              "127.0.0.1");
      ProxyOperations.switchTo(
          proxy, withGateways(proxy.status().config(), List.of(gateway)), SwitchMode.HANDOVER);
      ProxyOperations.awaitReloadComplete(proxy);
      try (var client = login(proxy.node(2))) {
        assertThat(client.write(METADATA).tryReadFrame()).isPresent();
        assertThat(client.write(KafkaFrames.heartbeat(3)).tryReadFrame()).isEmpty();
      }
      assertThat(bootstrapReceived).isEmpty();
    }
  }

  @Test
  void shouldCloseConnectionIfMetadataLookupFails() throws Exception {
    try (var proxy = ProxyFixture.serving(bootstrap);
        var client = TestSocket.connect(proxy.node(2))) {
      assertThat(client.write(KafkaFrames.heartbeat(3)).tryReadFrame()).isEmpty();
      assertThat(bootstrapReceived).isEmpty();
    }
  }

  @ParameterizedTest
  @EnumSource(SwitchMode.class)
  void shouldKeepBrokerAddressesAcrossReload(SwitchMode mode) throws Exception {
    try (var proxy = ProxyFixture.serving(bootstrap)) {
      refreshMetadata(proxy);
      reload(proxy, mode, bootstrap.endpoint(), other.endpoint());
      assertThat(heartbeat(proxy, 2)).isTrue();
      assertThat(otherReceived).containsExactly(ApiKeys.HEARTBEAT);
    }
  }

  @Test
  void shouldDiscardBrokerAddressesWhenTargetClusterChanges() throws Exception {
    var received = new ConcurrentLinkedQueue<ApiKeys>();
    try (var newCluster = new StubBroker(peer -> serve(peer, received), _ -> {});
        var proxy = ProxyFixture.serving(bootstrap)) {
      refreshMetadata(proxy);
      advertised.put(2, newCluster.endpoint());
      reload(proxy, SwitchMode.DRAIN, newCluster.endpoint());
      assertThat(heartbeat(proxy, 2)).isTrue();
      assertThat(received).containsExactly(ApiKeys.HEARTBEAT);
    }
  }

  /** While stopped, the bootstrap address may have been pointed at another Kafka cluster. */
  @Test
  void shouldDiscardBrokerAddressesWhenStopped() throws Exception {
    var received = new ConcurrentLinkedQueue<ApiKeys>();
    try (var newCluster = new StubBroker(peer -> serve(peer, received), _ -> {});
        var proxy = ProxyFixture.serving(bootstrap)) {
      refreshMetadata(proxy);
      ProxyOperations.awaitResult(proxy.proxy().drain(ProxyFixture.NAME));
      proxy.awaitState(ProxyFixture.NAME, VirtualClusterState.Stopped.class);
      advertised.put(2, newCluster.endpoint());
      ProxyOperations.awaitResult(proxy.proxy().start(ProxyFixture.NAME));
      proxy.awaitServing(ProxyFixture.NAME);

      assertThat(heartbeat(proxy, 2)).as("served before rerouting").isFalse();
      assertThat(heartbeat(proxy, 2)).isTrue();
      assertThat(received).containsExactly(ApiKeys.HEARTBEAT);
      assertThat(otherReceived).isEmpty();
    }
  }

  @Test
  void shouldFindMovedBrokerForClientThatNeverBootstrapsAgain() throws Exception {
    advertised.put(2, new Endpoint("127.0.0.1", FreePorts.allocate()));
    try (var proxy = ProxyFixture.serving(bootstrap)) {
      refreshMetadata(proxy);
      advertised.put(2, other.endpoint());
      await()
          .pollInterval(Duration.ofMillis(100))
          .ignoreExceptionsInstanceOf(IOException.class)
          .until(() -> heartbeat(proxy, 2));
      assertThat(bootstrapReceived).isEmpty();
    }
  }

  @Test
  void shouldCloseConnectionWhoseAddressNowBelongsToAnotherBroker() throws Exception {
    try (var proxy = ProxyFixture.serving(bootstrap)) {
      refreshMetadata(proxy);
      advertised.putAll(Map.of(1, other.endpoint(), 2, bootstrap.endpoint()));
      try (var client = login(proxy.node(2))) {
        refreshMetadata(proxy);
        assertThat(client.write(KafkaFrames.heartbeat(3)).tryReadFrame()).isEmpty();
      }
      assertThat(heartbeat(proxy, 2)).isTrue();
      assertThat(otherReceived).isEmpty();
    }
  }

  private static void reload(ProxyFixture proxy, SwitchMode mode, Endpoint... bootstrapServers) {
    ProxyOperations.switchTo(
        proxy,
        withUpstream(proxy.status().config(), List.of(bootstrapServers), Optional.empty()),
        mode);
    ProxyOperations.awaitReloadComplete(proxy);
  }

  private static TestSocket login(Endpoint endpoint) throws IOException {
    var client = TestSocket.connect(endpoint);
    try {
      client.write(LOGIN).readFrame();
      return client;
    } catch (IOException e) {
      client.close();
      throw e;
    }
  }

  /** Sends all requests of a PLAIN login, and leaves the last response unread. */
  private static TestSocket startLogin(TestSocket client, ClientType type) throws IOException {
    if (type.apiVersionsVersion >= 0) {
      client
          .write(
              KafkaFrames.request(
                  ApiKeys.API_VERSIONS,
                  type.apiVersionsVersion,
                  type.correlationId,
                  new ApiVersionsRequestData()))
          .readFrame();
    }
    var handshake = new SaslHandshakeRequestData().setMechanism("PLAIN");
    client.write(KafkaFrames.request(ApiKeys.SASL_HANDSHAKE, 1, 0, handshake)).readFrame();
    return client.write(LOGIN);
  }

  private static void refreshMetadata(ProxyFixture proxy) throws IOException {
    try (var client = login(proxy.bootstrap())) {
      client.write(METADATA).readFrame();
    }
  }

  /** Returns whether a request on a new, authenticated connection to the node gets a response. */
  private static boolean heartbeat(ProxyFixture proxy, int node) throws IOException {
    try (var client = login(proxy.node(node))) {
      return client.write(KafkaFrames.heartbeat(3)).tryReadFrame().isPresent();
    }
  }

  private void serve(TestSocket peer, Queue<ApiKeys> received) throws IOException {
    for (var next = peer.tryReadFrame(); next.isPresent(); next = peer.tryReadFrame()) {
      var frame = next.get();
      var api = ApiKeys.forId(ByteBuffer.wrap(frame).getShort(Integer.BYTES));
      int correlationId = KafkaFrames.correlationIdOfRequest(frame);
      short version = ByteBuffer.wrap(frame).getShort(Integer.BYTES + Short.BYTES);
      switch (api) {
        case API_VERSIONS ->
            peer.write(
                KafkaFrames.response(api, version, correlationId, new ApiVersionsResponseData()));
        case SASL_HANDSHAKE ->
            peer.write(
                KafkaFrames.response(api, version, correlationId, new SaslHandshakeResponseData()));
        case SASL_AUTHENTICATE ->
            peer.write(
                KafkaFrames.response(
                    api, version, correlationId, new SaslAuthenticateResponseData()));
        case METADATA -> {
          lookups.incrementAndGet();
          if (!lookupAllowed.join()) {
            return;
          }
          peer.write(KafkaFrames.response(api, version, correlationId, metadata()));
        }
        case HEARTBEAT -> {
          received.add(api);
          peer.write(KafkaFrames.echoResponse(frame));
        }
        default -> received.add(api);
      }
    }
  }

  private MetadataResponseData metadata() {
    var metadata = new MetadataResponseData();
    advertised.forEach(
        (node, address) ->
            metadata
                .brokers()
                .add(
                    new MetadataResponseBroker()
                        .setNodeId(node)
                        .setHost(address.host())
                        .setPort(address.port())));
    return metadata;
  }
}
