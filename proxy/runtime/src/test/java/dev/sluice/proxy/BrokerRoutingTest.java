package dev.sluice.proxy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.lifecycle.VirtualClusterState.Way;
import dev.sluice.protocol.Endpoint;
import dev.sluice.protocol.MetadataProbe;
import dev.sluice.proxy.GatewayConfig.NodeIdRange;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.Stream;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseBroker;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Routing to brokers that return metadata only to authenticated clients. */
class BrokerRoutingTest {

  private static final byte[] LOGIN =
      Frames.request(ApiKeys.SASL_AUTHENTICATE, 2, 1, new SaslAuthenticateRequestData());
  private static final byte[] METADATA =
      Frames.request(ApiKeys.METADATA, MetadataProbe.VERSION, 2, new MetadataRequestData());

  private final Map<Integer, Endpoint> advertised = new ConcurrentHashMap<>();
  private final Queue<ApiKeys> bootstrapReceived = new ConcurrentLinkedQueue<>();
  private final Queue<ApiKeys> otherReceived = new ConcurrentLinkedQueue<>();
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
        Frames.request(ApiKeys.API_VERSIONS, 5, 3, new ApiVersionsRequestData()),
        Frames.produce(3, 0, 0),
        Frames.produce(3, -1, 0),
        Frames.request(ApiKeys.FETCH, 12, 3, new FetchRequestData()),
        Frames.heartbeat(3));
  }

  @ParameterizedTest(name = "request {index}")
  @MethodSource("brokerSpecificRequests")
  void shouldNotForwardPipelinedRequestToWrongBroker(byte[] request) throws Exception {
    try (var proxy = ProxyUnderTest.inFrontOf(bootstrap)) {
      try (var client = Peer.connect(proxy.node(2))) {
        client.write(Frames.joined(LOGIN, request)).halfClose();
        assertThat(client.readToEnd()).isEqualTo(Frames.echoed(LOGIN));
      }
      assertThat(bootstrapReceived).isEmpty();
      assertThat(heartbeat(proxy, 2)).isTrue();
      assertThat(otherReceived).containsExactly(ApiKeys.HEARTBEAT);
    }
  }

  @Test
  void shouldKeepConnectionIfBootstrapServerIsRequestedBroker() throws Exception {
    try (var proxy = ProxyUnderTest.inFrontOf(bootstrap)) {
      assertThat(heartbeat(proxy, 1)).isTrue();
      assertThat(bootstrap.served()).isEqualTo(1);
    }
  }

  @Test
  void shouldRerouteUnauthenticatedConnectionWithoutClosingIt() throws Exception {
    try (var proxy = ProxyUnderTest.inFrontOf(bootstrap);
        var client = Peer.connect(proxy.node(2))) {
      client
          .write(Frames.request(ApiKeys.API_VERSIONS, 0, 1, new ApiVersionsRequestData()))
          .frame();
      client.write(Frames.joined(Frames.produce(2, 0, 0), Frames.heartbeat(3))).frame();
      assertThat(otherReceived).containsExactly(ApiKeys.PRODUCE, ApiKeys.HEARTBEAT);
      assertThat(bootstrapReceived).isEmpty();
    }
  }

  @Test
  void shouldServeOnlyMetadataForBrokerThatIsNotInCluster() throws Exception {
    advertised.remove(2);
    try (var proxy = ProxyUnderTest.inFrontOf(bootstrap);
        var client = login(proxy.node(2))) {
      assertThat(client.write(METADATA).tryFrame()).isPresent();
      assertThat(client.write(Frames.heartbeat(3)).tryFrame()).isEmpty();
      assertThat(bootstrapReceived).isEmpty();
    }
  }

  @Test
  void shouldServeOnlyMetadataOnOldPortOfBrokerThatIsNoLongerExposed() throws Exception {
    try (var proxy = ProxyUnderTest.inFrontOf(bootstrap)) {
      var gateway =
          new GatewayConfig(
              "local",
              Optional.of("127.0.0.1"),
              proxy.bootstrap(),
              proxy.node(1).port(),
              List.of(new NodeIdRange("all", 1, 1)),
              "127.0.0.1");
      Asked.switched(proxy, proxy.view().spec().withGateways(List.of(gateway)), Way.HANDOVER);
      Asked.untilSettled(proxy);
      try (var client = login(proxy.node(2))) {
        assertThat(client.write(METADATA).tryFrame()).isPresent();
        assertThat(client.write(Frames.heartbeat(3)).tryFrame()).isEmpty();
      }
      assertThat(bootstrapReceived).isEmpty();
    }
  }

  @Test
  void shouldCloseConnectionIfMetadataLookupFails() throws Exception {
    try (var proxy = ProxyUnderTest.inFrontOf(bootstrap);
        var client = Peer.connect(proxy.node(2))) {
      assertThat(client.write(Frames.heartbeat(3)).tryFrame()).isEmpty();
      assertThat(bootstrapReceived).isEmpty();
    }
  }

  @ParameterizedTest
  @EnumSource(Way.class)
  void shouldKeepBrokerAddressesAcrossReload(Way way) throws Exception {
    try (var proxy = ProxyUnderTest.inFrontOf(bootstrap)) {
      refreshMetadata(proxy);
      reload(proxy, way, bootstrap.endpoint(), other.endpoint());
      assertThat(heartbeat(proxy, 2)).isTrue();
      assertThat(otherReceived).containsExactly(ApiKeys.HEARTBEAT);
    }
  }

  @Test
  void shouldDiscardBrokerAddressesWhenTargetClusterChanges() throws Exception {
    var received = new ConcurrentLinkedQueue<ApiKeys>();
    try (var newCluster = new StubBroker(peer -> serve(peer, received), _ -> {});
        var proxy = ProxyUnderTest.inFrontOf(bootstrap)) {
      refreshMetadata(proxy);
      advertised.put(2, newCluster.endpoint());
      reload(proxy, Way.DRAIN, newCluster.endpoint());
      assertThat(heartbeat(proxy, 2)).isTrue();
      assertThat(received).containsExactly(ApiKeys.HEARTBEAT);
    }
  }

  @Test
  void shouldFindMovedBrokerForClientThatNeverBootstrapsAgain() throws Exception {
    advertised.put(2, new Endpoint("127.0.0.1", FreePorts.inARow(1)));
    try (var proxy = ProxyUnderTest.inFrontOf(bootstrap)) {
      refreshMetadata(proxy);
      advertised.put(2, other.endpoint());
      await()
          .atMost(Duration.ofSeconds(20))
          .ignoreExceptionsInstanceOf(IOException.class)
          .until(() -> heartbeat(proxy, 2));
      assertThat(bootstrapReceived).isEmpty();
    }
  }

  @Test
  void shouldCloseConnectionWhoseAddressNowBelongsToAnotherBroker() throws Exception {
    try (var proxy = ProxyUnderTest.inFrontOf(bootstrap)) {
      refreshMetadata(proxy);
      advertised.putAll(Map.of(1, other.endpoint(), 2, bootstrap.endpoint()));
      try (var client = login(proxy.node(2))) {
        refreshMetadata(proxy);
        assertThat(client.write(Frames.heartbeat(3)).tryFrame()).isEmpty();
      }
      assertThat(heartbeat(proxy, 2)).isTrue();
      assertThat(otherReceived).isEmpty();
    }
  }

  private static void reload(ProxyUnderTest proxy, Way way, Endpoint... bootstrapServers) {
    Asked.switched(
        proxy, proxy.view().spec().withUpstream(List.of(bootstrapServers), Optional.empty()), way);
    Asked.untilSettled(proxy);
  }

  private static Peer login(Endpoint endpoint) throws IOException {
    var client = Peer.connect(endpoint);
    try {
      client.write(LOGIN).frame();
      return client;
    } catch (IOException e) {
      client.close();
      throw e;
    }
  }

  private static void refreshMetadata(ProxyUnderTest proxy) throws IOException {
    try (var client = login(proxy.bootstrap())) {
      client.write(METADATA).frame();
    }
  }

  /** Returns whether a request on a new, authenticated connection to the node gets a response. */
  private static boolean heartbeat(ProxyUnderTest proxy, int node) throws IOException {
    try (var client = login(proxy.node(node))) {
      return client.write(Frames.heartbeat(3)).tryFrame().isPresent();
    }
  }

  private void serve(Peer peer, Queue<ApiKeys> received) throws IOException {
    for (var next = peer.tryFrame(); next.isPresent(); next = peer.tryFrame()) {
      var frame = next.get();
      var api = ApiKeys.forId(ByteBuffer.wrap(frame).getShort(Integer.BYTES));
      int correlationId = Frames.correlationIdOfRequest(frame);
      switch (api) {
        case API_VERSIONS ->
            peer.write(Frames.response(api, 0, correlationId, new ApiVersionsResponseData()));
        case SASL_AUTHENTICATE -> peer.write(Frames.echoed(frame));
        case METADATA ->
            peer.write(Frames.response(api, MetadataProbe.VERSION, correlationId, metadata()));
        case HEARTBEAT -> {
          received.add(api);
          peer.write(Frames.echoed(frame));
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
