// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.upstream;

import static dev.sluice.proxy.runtime.ProxyFixture.NAME;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import ch.qos.logback.classic.Level;
import dev.sluice.localcluster.ports.FreePorts;
import dev.sluice.proxy.lifecycle.VirtualClusterFailurePolicy;
import dev.sluice.proxy.lifecycle.VirtualClusterState.SwitchMode;
import dev.sluice.proxy.protocol.Endpoint;
import dev.sluice.proxy.protocol.MetadataProbeCodec;
import dev.sluice.proxy.runtime.KafkaFrames;
import dev.sluice.proxy.runtime.ProxyFixture;
import dev.sluice.proxy.runtime.ProxyOperations;
import dev.sluice.proxy.runtime.StubBroker;
import dev.sluice.proxy.runtime.TestLimits;
import dev.sluice.proxy.runtime.TestSocket;
import dev.sluice.proxy.runtime.config.GatewayConfig.NodeIdRange;
import dev.sluice.proxy.runtime.config.GatewayConfig.NodeRouting.ByPort;
import dev.sluice.proxy.runtime.config.RoutingSnapshot;
import dev.sluice.proxy.runtime.config.VirtualClusterConfig;
import dev.sluice.proxy.runtime.net.Transport;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.Stream;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.DescribeClusterRequestData;
import org.apache.kafka.common.message.DescribeClusterResponseData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseBroker;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ResponseHeaderData;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Automatic and advertised ports, with brokers that return metadata only to their clients. */
@Tag("integration")
class AutomaticPortsTest {

  private static final int PORTS = 16;
  private static final short PRODUCE_VERSION = 12;
  private static final byte[] LOGIN =
      KafkaFrames.request(ApiKeys.SASL_AUTHENTICATE, 2, 1, new SaslAuthenticateRequestData());

  private final int bootstrapPort = FreePorts.allocateRange(2 * PORTS + 1);
  private final int firstPort = bootstrapPort + 1;
  private final List<StubBroker> brokers = new ArrayList<>();
  private final Map<Integer, Endpoint> live = new ConcurrentHashMap<>();

  /** The IDs of the brokers that received a Produce request with {@code acks=0}. */
  private final Queue<Integer> producedTo = new ConcurrentLinkedQueue<>();

  @AfterEach
  void closeBrokers() throws IOException {
    for (var broker : brokers) {
      broker.close();
    }
  }

  static Stream<List<Integer>> nodeIds() {
    return Stream.of(
        List.of(1, 2, 3),
        List.of(1001, 1002, 1003),
        List.of(1, 101, 201),
        List.of(0, PORTS, 2 * PORTS),
        List.of(Integer.MAX_VALUE));
  }

  @ParameterizedTest
  @MethodSource("nodeIds")
  void shouldReachEveryBrokerAtSamePortAfterProcessRestart(List<Integer> nodeIds) throws Exception {
    nodeIds.forEach(this::startBroker);
    Map<Integer, Integer> ports;
    try (var _ = start(automatic(PORTS))) {
      ports = metadata(bootstrapPort);
      assertThat(ports).containsOnlyKeys(nodeIds);
      assertRoutes(ports);
    }
    for (int nodeId : nodeIds) {
      try (var _ = start(automatic(PORTS))) {
        // An authenticated client reconnects once if it was sent to another broker to log in.
        var _ = produce(requireNonNull(ports.get(nodeId)));
        assertThat(producedTo).isSubsetOf(nodeId);
        assertRoutes(ports);
      }
    }
  }

  @Test
  void shouldServeOnlyMetadataOnPortThatChangedOnProcessRestart() throws Exception {
    startBroker(PORTS + 1);
    int oldPort;
    try (var _ = start(automatic(PORTS))) {
      oldPort = requireNonNull(metadata(bootstrapPort).get(PORTS + 1));
      startBroker(1);
      assertThat(metadata(bootstrapPort)).hasSize(2).containsEntry(PORTS + 1, oldPort);
      assertRoutes(metadata(bootstrapPort));
    }
    try (var _ = start(automatic(PORTS))) {
      assertThat(produce(oldPort)).isEmpty();
      assertThat(metadata(oldPort)).hasSize(2).doesNotContainValue(oldPort);
      assertRoutes(metadata(oldPort));
    }
  }

  @ParameterizedTest
  @EnumSource(SwitchMode.class)
  void shouldKeepPortsAcrossReload(SwitchMode mode) throws Exception {
    startBroker(PORTS + 1);
    try (var proxy = start(automatic(PORTS))) {
      metadata(bootstrapPort);
      startBroker(1);
      var ports = metadata(bootstrapPort);
      reload(proxy, automatic(mode == SwitchMode.HANDOVER ? 2 * PORTS : PORTS), mode);
      assertRoutes(ports);
      assertThat(metadata(bootstrapPort)).isEqualTo(ports);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {NAME, "renamed"})
  void shouldKeepPortsAndBrokerAddressesAcrossTakeOver(String name) throws Exception {
    assumeTrue(Transport.canPassSockets(), "a take-over needs the epoll transport");
    startBroker(PORTS + 1);
    Map<Integer, Integer> ports;
    List<RoutingSnapshot> routing;
    try (var old = start(automatic(PORTS))) {
      metadata(bootstrapPort);
      startBroker(1);
      ports = metadata(bootstrapPort);
      routing = routing(old);
    }
    var next =
        ProxyFixture.clusterConfig(name, brokers.getFirst().endpoint(), bootstrapPort)
            .withGateways(config(automatic(PORTS)).gateways());
    try (var _ = ProxyFixture.takingOver(next, routing)) {
      assertRoutes(ports);
      assertThat(metadata(bootstrapPort)).isEqualTo(ports);
    }
  }

  @Test
  void shouldNotUseBrokersOfPreviousTargetAfterTakeOver() throws Exception {
    assumeTrue(Transport.canPassSockets(), "a take-over needs the epoll transport");
    startBroker(1);
    int port;
    List<RoutingSnapshot> routing;
    try (var old = start(automatic(PORTS))) {
      port = requireNonNull(metadata(bootstrapPort).get(1));
      routing = routing(old);
    }
    live.clear();
    startBroker(2);
    var next =
        ProxyFixture.clusterConfig(NAME, brokers.getLast().endpoint(), bootstrapPort)
            .withGateways(config(automatic(PORTS)).gateways());
    try (var _ = ProxyFixture.takingOver(next, routing)) {
      assertThat(produce(port)).isEmpty();
    }
  }

  private static List<RoutingSnapshot> routing(ProxyFixture proxy) {
    return proxy.proxy().takeOver().suspend().toCompletableFuture().join().orElseThrow().routing();
  }

  @Test
  void shouldKeepPortsWhenNodeIdRangesAreRemoved() throws Exception {
    List.of(1, 2).forEach(this::startBroker);
    try (var proxy = start(new ByPort(firstPort, List.of(new NodeIdRange("all", 1, 2))))) {
      var ports = metadata(bootstrapPort);
      reload(proxy, automatic(PORTS), SwitchMode.HANDOVER);
      assertRoutes(ports);
    }
  }

  @Test
  void shouldRouteRetiredPortsToTheirBrokers() throws Exception {
    List.of(1, 2).forEach(this::startBroker);
    try (var proxy = start(automatic(PORTS))) {
      var ports = metadata(bootstrapPort);
      int moved = firstPort + PORTS;
      reload(
          proxy, new ByPort(moved, List.of(), PORTS, moved, Optional.empty()), SwitchMode.HANDOVER);
      assertRoutes(ports);
      assertThat(metadata(firstPort)).isEqualTo(Map.of(1, moved + 1, 2, moved + 2));
    }
  }

  @Test
  void shouldReportBrokerWithoutPortUntilPortsAreAdded() throws Exception {
    List.of(1, 2).forEach(this::startBroker);
    try (var proxy = start(automatic(2))) {
      metadata(bootstrapPort);
      live.remove(2);
      startBroker(3);
      assertThat(metadata(bootstrapPort)).containsOnlyKeys(1);
      assertThat(proxy.status().unmappedNodeIds()).containsExactly(3);
      assertThat(proxy.log().atLeast(Level.WARN))
          .anyMatch(line -> line.contains("All 2 broker ports of gateway local are assigned"));

      reload(proxy, automatic(3), SwitchMode.HANDOVER);
      assertThat(metadata(bootstrapPort)).containsOnlyKeys(1, 3);
      assertThat(proxy.status().unmappedNodeIds()).isEmpty();
    }
  }

  @ParameterizedTest(name = "automatic={0}")
  @ValueSource(booleans = {true, false})
  void shouldAdvertiseMappedPortInEveryResponse(boolean automatic) throws Exception {
    startBroker(1);
    var ranges = automatic ? List.<NodeIdRange>of() : List.of(new NodeIdRange("all", 0, 2));
    int count = automatic ? 3 : 0;
    try (var proxy = start(new ByPort(firstPort, ranges, count, 31_331, Optional.empty()))) {
      assertAdvertised(proxy, 31_332);
      reload(
          proxy,
          new ByPort(firstPort, ranges, count, 41_331, Optional.empty()),
          SwitchMode.HANDOVER);
      assertAdvertised(proxy, 41_332);
    }
  }

  private void assertAdvertised(ProxyFixture proxy, int port) throws IOException {
    var coordinator = new FindCoordinatorResponseData();
    exchange(bootstrapPort, new FindCoordinatorRequestData(), 3, coordinator);
    assertThat(coordinator.port()).isEqualTo(port);
    var cluster = new DescribeClusterResponseData();
    exchange(bootstrapPort, new DescribeClusterRequestData(), 0, cluster);
    assertThat(cluster.brokers().find(1).port()).isEqualTo(port);
    var produced = new ProduceResponseData();
    exchange(firstPort + 1, new ProduceRequestData().setAcks((short) 1), PRODUCE_VERSION, produced);
    assertThat(produced.nodeEndpoints().find(1).port()).isEqualTo(port);
    assertThat(metadata(bootstrapPort)).isEqualTo(Map.of(1, port));
    assertThat(proxy.status().advertisedBrokers().get("local"))
        .isEqualTo(Map.of(1, new Endpoint("127.0.0.1", port)));
  }

  private void assertRoutes(Map<Integer, Integer> ports) throws IOException {
    for (var entry : ports.entrySet()) {
      assertThat(produce(entry.getValue())).containsExactly(entry.getKey());
    }
  }

  private ByPort automatic(int count) {
    return new ByPort(firstPort, List.of(), count, firstPort, Optional.empty());
  }

  private VirtualClusterConfig config(ByPort routing) {
    var config = ProxyFixture.clusterConfig(NAME, brokers.getFirst().endpoint(), bootstrapPort);
    return config.withGateways(List.of(config.gateways().getFirst().withNodeRouting(routing)));
  }

  private ProxyFixture start(ByPort routing) {
    var proxy =
        ProxyFixture.start(
            TestLimits.NETWORK, VirtualClusterFailurePolicy.DEFAULT, List.of(config(routing)));
    proxy.awaitServing(NAME);
    return proxy;
  }

  private void reload(ProxyFixture proxy, ByPort routing, SwitchMode mode) {
    ProxyOperations.switchTo(proxy, config(routing), mode);
    ProxyOperations.awaitReloadComplete(proxy);
  }

  /** Returns the brokers that received a Produce request with {@code acks=0} sent to the port. */
  private List<Integer> produce(int port) throws IOException {
    producedTo.clear();
    try (var client = TestSocket.connect(new Endpoint("127.0.0.1", port))) {
      client.write(LOGIN).readFrame();
      client
          .write(KafkaFrames.concat(KafkaFrames.produce(2, 0, 0), KafkaFrames.heartbeat(3)))
          .tryReadFrame();
    }
    return List.copyOf(producedTo);
  }

  /** Returns the advertised ports by node ID. */
  private static Map<Integer, Integer> metadata(int port) throws IOException {
    var response = new MetadataResponseData();
    exchange(port, new MetadataRequestData(), MetadataProbeCodec.VERSION, response);
    var ports = new HashMap<Integer, Integer>();
    response.brokers().forEach(broker -> ports.put(broker.nodeId(), broker.port()));
    return ports;
  }

  private static void exchange(int port, ApiMessage request, int version, ApiMessage response)
      throws IOException {
    var api = ApiKeys.forId(request.apiKey());
    try (var client = TestSocket.connect(new Endpoint("127.0.0.1", port))) {
      client.write(LOGIN).readFrame();
      var frame = client.write(KafkaFrames.request(api, version, 9, request)).readFrame();
      var in = new ByteBufferAccessor(ByteBuffer.wrap(frame).position(Integer.BYTES));
      new ResponseHeaderData().read(in, api.responseHeaderVersion((short) version));
      response.read(in, (short) version);
    }
  }

  private void startBroker(int nodeId) {
    var broker = new StubBroker(peer -> serve(peer, nodeId), _ -> {});
    brokers.add(broker);
    live.put(nodeId, broker.endpoint());
  }

  private void serve(TestSocket peer, int nodeId) throws IOException {
    for (var next = peer.tryReadFrame(); next.isPresent(); next = peer.tryReadFrame()) {
      var frame = next.get();
      var api = ApiKeys.forId(ByteBuffer.wrap(frame).getShort(Integer.BYTES));
      short version = ByteBuffer.wrap(frame).getShort(Integer.BYTES + Short.BYTES);
      int correlationId = KafkaFrames.correlationIdOfRequest(frame);
      if (api == ApiKeys.PRODUCE && correlationId == 2) {
        producedTo.add(nodeId);
      } else if (api == ApiKeys.SASL_AUTHENTICATE || api == ApiKeys.HEARTBEAT) {
        peer.write(KafkaFrames.echoResponse(frame));
      } else {
        peer.write(KafkaFrames.response(api, version, correlationId, response(api, nodeId)));
      }
    }
  }

  private ApiMessage response(ApiKeys api, int nodeId) {
    return switch (api) {
      case METADATA -> {
        var metadata = new MetadataResponseData();
        live.forEach(
            (id, address) ->
                metadata
                    .brokers()
                    .add(
                        new MetadataResponseBroker()
                            .setNodeId(id)
                            .setHost(address.host())
                            .setPort(address.port())));
        yield metadata;
      }
      case FIND_COORDINATOR ->
          new FindCoordinatorResponseData()
              .setNodeId(nodeId)
              .setHost("127.0.0.1")
              .setPort(portOf(nodeId));
      case DESCRIBE_CLUSTER -> {
        var cluster = new DescribeClusterResponseData();
        cluster
            .brokers()
            .add(
                new DescribeClusterResponseData.DescribeClusterBroker()
                    .setBrokerId(nodeId)
                    .setHost("127.0.0.1")
                    .setPort(portOf(nodeId)));
        yield cluster;
      }
      case PRODUCE -> {
        var produced = new ProduceResponseData();
        produced
            .nodeEndpoints()
            .add(
                new ProduceResponseData.NodeEndpoint()
                    .setNodeId(nodeId)
                    .setHost("127.0.0.1")
                    .setPort(portOf(nodeId)));
        yield produced;
      }
      default -> new ApiVersionsResponseData();
    };
  }

  private int portOf(int nodeId) {
    return requireNonNull(live.get(nodeId)).port();
  }
}
