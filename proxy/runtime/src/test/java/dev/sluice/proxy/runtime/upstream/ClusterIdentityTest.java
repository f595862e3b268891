// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.upstream;

import static dev.sluice.proxy.runtime.ConfigOverrides.withClusterId;
import static dev.sluice.proxy.runtime.ConfigOverrides.withUpstream;
import static dev.sluice.proxy.runtime.ProxyFixture.NAME;
import static dev.sluice.proxy.runtime.ProxyOperations.awaitResult;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.sluice.localcluster.ports.FreePorts;
import dev.sluice.proxy.filter.api.ApiSelector;
import dev.sluice.proxy.lifecycle.VirtualClusterFailurePolicy;
import dev.sluice.proxy.lifecycle.VirtualClusterState;
import dev.sluice.proxy.protocol.Endpoint;
import dev.sluice.proxy.protocol.MetadataProbeCodec;
import dev.sluice.proxy.runtime.ConfigOverrides;
import dev.sluice.proxy.runtime.KafkaFrames;
import dev.sluice.proxy.runtime.ProxyFixture;
import dev.sluice.proxy.runtime.ScriptedFilter;
import dev.sluice.proxy.runtime.StubBroker;
import dev.sluice.proxy.runtime.TakeOverControl;
import dev.sluice.proxy.runtime.TestLimits;
import dev.sluice.proxy.runtime.TestSocket;
import dev.sluice.proxy.runtime.config.VirtualClusterConfig;
import dev.sluice.proxy.runtime.metrics.DisconnectCause;
import dev.sluice.proxy.runtime.net.Transport;
import dev.sluice.proxy.runtime.reload.ReloadReport;
import dev.sluice.proxy.runtime.reload.ReloadReport.Outcome;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.SocketException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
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
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks that a virtual cluster stays with one Kafka cluster, whatever answers at an address. */
@Tag("integration")
class ClusterIdentityTest {
  private static final byte[] HANDSHAKE =
      KafkaFrames.request(
          ApiKeys.SASL_HANDSHAKE, 1, 1, new SaslHandshakeRequestData().setMechanism("PLAIN"));
  private static final byte[] LOGIN =
      KafkaFrames.request(ApiKeys.SASL_AUTHENTICATE, 2, 2, new SaslAuthenticateRequestData());

  /** A cluster whose only broker has node ID 1. */
  private final class Kafka implements AutoCloseable {
    private final AtomicInteger requests = new AtomicInteger();
    private final StubBroker broker;
    private volatile @Nullable String clusterId;
    private volatile Errors loginError = Errors.NONE;

    Kafka(String clusterId, int port) {
      this.clusterId = clusterId;
      try {
        broker =
            new StubBroker(
                new ServerSocket(port, 100, InetAddress.getLoopbackAddress()),
                this::serve,
                this::serveDiscovery);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    private void serveDiscovery(TestSocket peer) throws IOException {
      if (!sasl) {
        peer.write(
            KafkaFrames.response(ApiKeys.METADATA, MetadataProbeCodec.VERSION, 0, metadata()));
        serve(peer);
      }
    }

    private MetadataResponseData metadata() {
      var metadata = new MetadataResponseData().setClusterId(clusterId);
      metadata
          .brokers()
          .add(
              new MetadataResponseBroker()
                  .setNodeId(1)
                  .setHost("127.0.0.1")
                  .setPort(broker.endpoint().port()));
      return metadata;
    }

    private void serve(TestSocket peer) throws IOException {
      for (var next = peer.tryReadFrame(); next.isPresent(); next = peer.tryReadFrame()) {
        var frame = ByteBuffer.wrap(next.get());
        var api = ApiKeys.forId(frame.getShort(4));
        ApiMessage response =
            switch (api) {
              case SASL_HANDSHAKE -> new SaslHandshakeResponseData();
              case SASL_AUTHENTICATE ->
                  new SaslAuthenticateResponseData().setErrorCode(loginError.code());
              case METADATA -> metadata();
              default -> {
                requests.incrementAndGet();
                yield new HeartbeatResponseData();
              }
            };
        peer.write(KafkaFrames.response(api, frame.getShort(6), frame.getInt(8), response));
      }
    }

    @Override
    public void close() throws IOException {
      broker.close();
    }
  }

  private volatile boolean sasl;
  @AutoClose private final Kafka own = new Kafka("own-id", FreePorts.allocate());
  @AutoClose private final Kafka other = new Kafka("other-id", FreePorts.allocate());
  private final int port = FreePorts.allocateRange(ProxyFixture.NODES + 1);

  @ParameterizedTest
  @CsvSource({"false, 0", "false, 1", "true, 0", "true, 1"})
  void shouldRefuseOtherClusterAtAddressOfOwnBroker(boolean sasl, int portOffset) throws Exception {
    this.sasl = sasl;
    try (var _ = serving(config(own))) {
      assertThat(isServed(port + 1)).isTrue();

      own.clusterId = "other-id";
      assertThat(isServed(port + portOffset)).isFalse();
      assertThat(own.requests).hasValue(1);

      own.clusterId = "own-id";
      assertThat(isServed(port + portOffset)).isTrue();
    }
  }

  @Test
  void shouldNotSendRequestOfFilterToOtherCluster() throws Exception {
    var filter = new ScriptedFilter(ApiSelector.NONE);
    try (var _ = serving(ScriptedFilter.addTo(config(own), filter))) {
      assertThat(isServed(port)).isTrue();
      var client = filter.factoryContext().kafkaClient();

      own.clusterId = "other-id";
      var refused = client.send(new HeartbeatRequestData(), (short) 4).toCompletableFuture();
      assertThatThrownBy(refused::get).hasMessageContaining("other-id");
      assertThat(own.requests).hasValue(1);

      own.clusterId = "own-id";
      assertThat(isServed(port)).isTrue();
      assertThat(awaitResult(client.send(new HeartbeatRequestData(), (short) 4))).isNotNull();
    }
  }

  @Test
  void shouldReportOtherClusterUntilOwnIsBack() throws Exception {
    sasl = true;
    try (var proxy = serving(config(own))) {
      assertThat(isServed(port)).isTrue();
      own.clusterId = "other-id";
      assertThat(isServed(port)).isFalse();

      proxy.awaitDisconnect(DisconnectCause.WRONG_CLUSTER);
      await().until(() -> proxy.status().upstream().status() == UpstreamHealth.Status.UNREACHABLE);
      assertThat(proxy.status().upstream().brokers().getFirst().lastError().orElseThrow().message())
          .contains("own-id", "other-id");

      own.clusterId = "own-id";
      assertThat(isServed(port)).isTrue();
      await().until(() -> proxy.status().upstream().status() == UpstreamHealth.Status.HEALTHY);
    }
  }

  @Test
  void shouldRefuseBrokerWithoutClusterIdOnceItIsKnown() throws Exception {
    try (var _ = serving(config(own))) {
      own.clusterId = null;

      assertThat(isServed(port + 1)).isFalse();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void shouldServeAndWarnOnceWithoutClusterId(boolean sasl) throws Exception {
    this.sasl = sasl;
    own.clusterId = null;
    try (var proxy = serving(config(own))) {
      assertThat(isServed(port)).isTrue();
      assertThat(isServed(port + 1)).isTrue();

      assertThat(proxy.log().missingClusterIdWarnings()).hasSize(1);
    }
  }

  @Test
  void shouldAvoidPreferredBootstrapServerThatHasJoinedOtherCluster() throws Exception {
    sasl = true;
    other.clusterId = "own-id";
    try (var proxy = serving(config(other, own))) {
      assertThat(isServed(port)).isTrue();
      other.clusterId = "other-id";
      other.requests.set(0);
      own.requests.set(0);

      isServed(port);
      assertThat(isServed(port)).isTrue();

      assertThat(other.requests).hasValue(0);
      assertThat(proxy.status().lifecycle().state())
          .isInstanceOf(VirtualClusterState.Serving.class);
    }
  }

  /** Clients treat a rejected login as fatal, and another cluster has other users. */
  @Test
  void shouldNotPassOnRejectedLoginOfServerThatStandsInForBroker() throws Exception {
    sasl = true;
    other.loginError = Errors.SASL_AUTHENTICATION_FAILED;
    other.broker.holdProbes();
    try (var _ = serving(config(own, other))) {
      assertThat(isServed(port + 1)).isTrue();
      own.broker.stopAccepting();
      other.broker.releaseProbes();

      try (var client = TestSocket.connect(new Endpoint("127.0.0.1", port + 2))) {
        client.write(HANDSHAKE).readFrame();
        assertThat(client.write(LOGIN).tryReadFrame()).isEmpty();
      }
    }
  }

  @Test
  void shouldFailIfBootstrapServersDisagree() throws Exception {
    try (var proxy = start(config(own, other))) {
      await()
          .until(
              () ->
                  !(proxy.status().lifecycle().state()
                      instanceof VirtualClusterState.Initializing));

      assertThat(isServed(port)).isFalse();
      assertThat(proxy.log().errors())
          .anySatisfy(line -> assertThat(line).contains("own-id", "other-id"));
    }
  }

  @Test
  void shouldNotChooseBetweenBootstrapServersThatDisagreeAfterOutage() throws Exception {
    var servers =
        List.of(
            new Endpoint("127.0.0.1", FreePorts.allocate()),
            new Endpoint("127.0.0.1", FreePorts.allocate()));
    try (var proxy = serving(withUpstream(config(own), servers, Optional.empty()));
        var _ = new Kafka("own-id", servers.getFirst().port());
        var _ = new Kafka("other-id", servers.getLast().port())) {
      assertThat(isServed(port)).isFalse();
      assertThat(proxy.log().errors())
          .anySatisfy(line -> assertThat(line).contains("own-id", "other-id"));
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void shouldRefuseReloadToOtherCluster(boolean sasl) throws Exception {
    this.sasl = sasl;
    try (var proxy = serving(config(own))) {
      assertThat(isServed(port)).isTrue();

      for (var changed : List.of(config(other), config(own, other))) {
        assertThat(reload(proxy, changed).outcome()).isEqualTo(ReloadReport.Outcome.FAILED);
      }

      assertThat(isServed(port)).isTrue();
      assertThat(other.requests).hasValue(0);
    }
  }

  @Test
  void shouldRefuseReloadToUnreachableServers() throws Exception {
    try (var proxy = serving(config(own))) {
      other.broker.stopAccepting();

      assertThat(reload(proxy, config(other)).outcome()).isEqualTo(ReloadReport.Outcome.FAILED);
    }
  }

  /** Failing instead could stop the process, and with it all other virtual clusters. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void shouldKeepClusterIdWhileStoppedAndWaitForIt(boolean sasl) throws Exception {
    this.sasl = sasl;
    try (var proxy = serving(config(own))) {
      assertThat(isServed(port)).isTrue();
      drain(proxy);
      own.clusterId = "other-id";
      awaitResult(proxy.proxy().start(NAME));
      proxy.awaitServing(NAME);

      assertThat(isServed(port)).isFalse();
    }
  }

  @Test
  void shouldKeepClusterIdWhenRenamed() throws Exception {
    try (var proxy = serving(config(own))) {
      var renamed = ProxyFixture.clusterConfig("renamed", other.broker.endpoint(), port);

      assertThat(reload(proxy, renamed).outcome()).isNotEqualTo(ReloadReport.Outcome.APPLIED);
    }
  }

  @ParameterizedTest
  @CsvSource({"false, false", "false, true", "true, false", "true, true"})
  void shouldKeepClusterIdInTakeOver(boolean sasl, boolean drained) throws Exception {
    assumeTrue(Transport.canPassSockets(), "a take-over needs the epoll transport");
    this.sasl = sasl;
    TakeOverControl.State state;
    try (var proxy = serving(config(own))) {
      assertThat(isServed(port)).isTrue();
      if (drained) {
        drain(proxy);
      }
      state = awaitResult(proxy.proxy().takeOver().suspend()).orElseThrow();
    }
    own.clusterId = "other-id";

    try (var proxy = ProxyFixture.takingOver(config(own), state.routing(), state.clusterIds())) {
      proxy.awaitServing(NAME);
      assertThat(isServed(port)).isFalse();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void shouldMoveToOtherClusterWithItsIdAndStayThereWithout(boolean sasl) throws Exception {
    this.sasl = sasl;
    try (var proxy = serving(config(own))) {
      assertThat(isServed(port + 1)).isTrue();

      var report = reload(proxy, withClusterId(config(other), "other-id"));
      assertThat(report.warnings()).singleElement().asString().contains("own-id", "other-id");
      assertThat(isServed(port + 1)).isTrue();
      assertThat(other.requests).hasValue(1);

      assertThat(reload(proxy, config(other)).outcome()).isEqualTo(ReloadReport.Outcome.APPLIED);
      assertThat(reload(proxy, config(own)).outcome()).isEqualTo(ReloadReport.Outcome.FAILED);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void shouldServeNothingButPinnedCluster(boolean sasl) throws Exception {
    this.sasl = sasl;
    try (var proxy = start(withClusterId(config(other), "own-id"))) {
      await()
          .until(
              () ->
                  !(proxy.status().lifecycle().state()
                      instanceof VirtualClusterState.Initializing));

      assertThat(isServed(port)).isFalse();
      assertThat(other.requests).hasValue(0);
    }
  }

  @Test
  void shouldNotLearnClusterIdFromDryRun() throws Exception {
    sasl = true;
    try (var proxy = serving(config(own))) {
      awaitResult(proxy.proxy().planReload(List.of(withClusterId(config(other), "other-id"))));

      assertThat(isServed(port)).isTrue();
    }
  }

  /** To franz-go, an EOF in place of the first response means a wrong security protocol. */
  @Test
  void shouldResetNewConnectionIfBrokerIsDown() throws Exception {
    try (var proxy = serving(config(own))) {
      own.broker.stopAccepting();
      try (var client = proxy.connect()) {
        client.write(KafkaFrames.heartbeat(1)).assertReset();
      }
    }
  }

  @Test
  void shouldCheckClusterIdOfAddedVirtualClusterInDryRun() {
    try (var proxy = serving(config(own))) {
      var added =
          ProxyFixture.clusterConfig("added", other.broker.endpoint(), FreePorts.allocateRange(3));

      var plan =
          awaitResult(
              proxy
                  .proxy()
                  .planReload(
                      List.of(config(own), ConfigOverrides.withClusterId(added, "own-id"))));

      assertThat(plan.clusters().getFirst().outcome()).isEqualTo(Outcome.FAILED);
      assertThat(plan.clusters().getFirst().message()).contains("own-id", "other-id");
    }
  }

  private VirtualClusterConfig config(Kafka... servers) {
    return withUpstream(
        ProxyFixture.clusterConfig(NAME, own.broker.endpoint(), port),
        Arrays.stream(servers).map(kafka -> kafka.broker.endpoint()).toList(),
        Optional.empty());
  }

  private static ProxyFixture start(VirtualClusterConfig... configs) {
    return ProxyFixture.start(
        TestLimits.NETWORK,
        new VirtualClusterFailurePolicy(
            VirtualClusterFailurePolicy.Serve.REMAINING, Optional.empty()),
        List.of(configs));
  }

  private static ProxyFixture serving(VirtualClusterConfig config) {
    var proxy = start(config);
    proxy.awaitServing(NAME);
    return proxy;
  }

  private static void drain(ProxyFixture proxy) {
    awaitResult(proxy.proxy().drain(NAME));
    proxy.awaitState(NAME, VirtualClusterState.Stopped.class);
  }

  private static ReloadReport reload(ProxyFixture proxy, VirtualClusterConfig... configs) {
    return awaitResult(proxy.proxy().reload(List.of(configs)));
  }

  /** Returns whether a request on a new connection gets a response. */
  private boolean isServed(int localPort) throws IOException {
    try (var client = TestSocket.connect(new Endpoint("127.0.0.1", localPort))) {
      var heartbeat = KafkaFrames.heartbeat(3);
      for (var request : sasl ? List.of(HANDSHAKE, LOGIN, heartbeat) : List.of(heartbeat)) {
        if (client.write(request).tryReadFrame().isEmpty()) {
          return false;
        }
      }
      return true;
    } catch (SocketException _) {
      return false;
    }
  }
}
