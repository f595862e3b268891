// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.upstream;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import dev.sluice.localcluster.ports.FreePorts;
import dev.sluice.proxy.filter.api.ApiSelector;
import dev.sluice.proxy.lifecycle.VirtualClusterFailurePolicy;
import dev.sluice.proxy.protocol.Endpoint;
import dev.sluice.proxy.protocol.MetadataProbeCodec;
import dev.sluice.proxy.runtime.ConfigOverrides;
import dev.sluice.proxy.runtime.KafkaFrames;
import dev.sluice.proxy.runtime.ProxyFixture;
import dev.sluice.proxy.runtime.ProxyOperations;
import dev.sluice.proxy.runtime.ScriptedFilter;
import dev.sluice.proxy.runtime.StubBroker;
import dev.sluice.proxy.runtime.TestLimits;
import dev.sluice.proxy.runtime.TestSocket;
import dev.sluice.proxy.runtime.config.VirtualClusterConfig;
import dev.sluice.proxy.runtime.reload.ReloadReport.Outcome;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseBroker;
import org.apache.kafka.common.message.SaslHandshakeResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests a gateway that advertises the brokers' client listener instead of itself. */
@Tag("integration")
class BypassTest {

  private static final String CLUSTER_ID = "own";

  private final Listener proxyListener = new Listener();
  private final Listener first = new Listener();
  private final Listener second = new Listener();
  private final int port = FreePorts.allocateRange(ProxyFixture.NODES + 1);
  private final Endpoint unused = new Endpoint("127.0.0.1", FreePorts.allocate());
  private final VirtualClusterConfig config =
      ProxyFixture.clusterConfig(ProxyFixture.NAME, proxyListener.address(), port);

  BypassTest() {
    proxyListener.brokers = Map.of(1, proxyListener.address(), 2, proxyListener.address());
    advertise(Map.of(1, first.address(), 2, second.address()));
  }

  @AfterEach
  void tearDown() throws IOException {
    for (var listener : List.of(proxyListener, first, second)) {
      listener.stub.close();
    }
  }

  @Test
  void shouldAdvertiseClientListenerUntilBypassIsRemoved() throws Exception {
    try (var proxy = start(config)) {
      assertApplied(proxy, bypassed(unused, first.address()));
      assertThat(advertised(proxy)).isEqualTo(first.brokers);

      assertApplied(proxy, config);
      assertAdvertisesItself(proxy);
    }
  }

  @Test
  void shouldServeLateBrokerUntilItsAddressIsVerified() throws Exception {
    var all = proxyListener.brokers;
    proxyListener.brokers = Map.of(1, proxyListener.address());
    advertise(Map.of(1, first.address()));
    try (var proxy = start(config)) {
      assertApplied(proxy, bypassed(first.address()));
      proxyListener.brokers = all;
      assertThat(advertised(proxy)).isEqualTo(Map.of(1, first.address(), 2, proxy.node(2)));
      await()
          .until(
              () ->
                  proxy
                      .log()
                      .atLeast(Level.WARN)
                      .toString()
                      .contains("broker 2 does not advertise"));

      advertise(Map.of(1, first.address(), 2, second.address()));

      await().until(() -> advertised(proxy), first.brokers::equals);
    }
  }

  @Test
  void shouldKeepVerifiedAddressesIfCheckFailsDuringUnrelatedChange() throws Exception {
    var running = bypassed(first.address());
    try (var proxy = start(running)) {
      second.clusterId = "other";

      assertApplied(proxy, ConfigOverrides.withClusterId(running, CLUSTER_ID));

      assertThat(advertised(proxy)).isEqualTo(first.brokers);
    }
  }

  @Test
  void shouldRefuseMistypedBootstrapServer() throws Exception {
    try (var proxy = start(config)) {
      assertRefused(proxy, bypassed(unused), unused + ": connection refused");
      assertRefused(proxy, bypassed(proxy.bootstrap()), "own gateway");
      assertRefused(proxy, bypassed(proxyListener.address()), "the listener that the proxy uses");
      first.clusterId = "other";
      assertRefused(proxy, bypassed(first.address()), "does not belong to Kafka cluster own");
    }
  }

  @Test
  void shouldRefuseUnlessEveryBrokerRespondsAtItsAddress() throws Exception {
    var next = bypassed(first.address());
    try (var proxy = start(config)) {
      second.clusterId = "other";
      assertRefused(proxy, next, second.address() + " does not belong to Kafka cluster own");
      advertise(Map.of(1, first.address()));
      assertRefused(proxy, next, "broker 2 does not advertise that listener");
      advertise(Map.of(1, first.address(), 2, unused));
      assertRefused(proxy, next, unused + ": connection refused");
      advertise(Map.of(1, first.address(), 2, proxy.node(2)));
      assertRefused(proxy, next, "broker 2 still advertises the proxy");
      advertise(Map.of(1, first.address(), 2, new Endpoint("localhost", proxy.node(2).port())));
      assertRefused(proxy, next, "own gateway");
    }
  }

  @Test
  void shouldRefuseGatewayOfAnotherVirtualCluster() throws Exception {
    int otherPort = FreePorts.allocateRange(ProxyFixture.NODES + 1);
    try (var _ = start(ProxyFixture.clusterConfig("other", proxyListener.address(), otherPort));
        var proxy = start(config)) {
      assertRefused(proxy, bypassed(new Endpoint("127.0.0.1", otherPort)), "may be a gateway");
    }
  }

  @Test
  void shouldRefuseUntilEarlierReloadHasRemovedFilter() throws Exception {
    var filter = new ScriptedFilter(ApiSelector.NONE.withRequests(ApiKeys.PRODUCE));
    var next = bypassed(first.address());
    try (var proxy = start(ScriptedFilter.addTo(config, filter))) {
      assertRefused(proxy, next, "in the running configuration, clients would skip filter");
      assertApplied(proxy, config);
      assertRefused(proxy, ScriptedFilter.addTo(next, filter), "clients would skip filter");
      assertApplied(proxy, next);
    }
  }

  @Test
  void shouldBypassAtStartupOnlyIfAddressesAreVerified() throws Exception {
    try (var proxy = start(bypassed(first.address()))) {
      assertThat(advertised(proxy)).isEqualTo(first.brokers);
    }
    try (var proxy = start(bypassed(unused))) {
      assertAdvertisesItself(proxy);
      assertThat(proxy.log().atLeast(Level.WARN))
          .anyMatch(line -> line.contains("Clients stay on the proxy"));
    }
  }

  private void advertise(Map<Integer, Endpoint> brokers) {
    first.brokers = brokers;
    second.brokers = brokers;
  }

  private VirtualClusterConfig bypassed(Endpoint... servers) {
    return config.withGateways(
        List.of(config.gateways().getFirst().withBypassServers(List.of(servers))));
  }

  private static ProxyFixture start(VirtualClusterConfig cluster) {
    var proxy =
        ProxyFixture.start(
            TestLimits.NETWORK, VirtualClusterFailurePolicy.DEFAULT, List.of(cluster));
    proxy.awaitServing(cluster.name());
    return proxy;
  }

  private static void assertApplied(ProxyFixture proxy, VirtualClusterConfig next) {
    var report = ProxyOperations.awaitResult(proxy.proxy().reload(List.of(next)));
    assertThat(report.outcome()).as("%s", report).isEqualTo(Outcome.APPLIED);
  }

  private static void assertRefused(ProxyFixture proxy, VirtualClusterConfig next, String reason)
      throws Exception {
    var report = ProxyOperations.awaitResult(proxy.proxy().reload(List.of(next)));
    assertThat(report.outcome()).as(reason).isEqualTo(Outcome.FAILED);
    assertThat(report.clusters().getFirst().message()).contains("Cannot bypass gateway", reason);
    assertAdvertisesItself(proxy);
  }

  private static void assertAdvertisesItself(ProxyFixture proxy) throws Exception {
    assertThat(advertised(proxy)).isEqualTo(Map.of(1, proxy.node(1), 2, proxy.node(2)));
  }

  private static Map<Integer, Endpoint> advertised(ProxyFixture proxy) throws Exception {
    short version = MetadataProbeCodec.VERSION;
    try (var client = proxy.connect()) {
      client.write(KafkaFrames.request(ApiKeys.METADATA, version, 1, new MetadataRequestData()));
      var body = KafkaFrames.responseBody(ApiKeys.METADATA, version, client.readFrame());
      return MetadataProbeCodec.brokers(new MetadataResponseData(body, version));
    }
  }

  /** A broker listener without SASL, which responds to other requests with its metadata. */
  private static final class Listener {
    volatile String clusterId = CLUSTER_ID;
    volatile Map<Integer, Endpoint> brokers = Map.of();
    final StubBroker stub = new StubBroker(this::serve, client -> serve(client.write(metadata(0))));

    Endpoint address() {
      return stub.endpoint();
    }

    private void serve(TestSocket client) throws IOException {
      for (var frame = client.tryReadFrame(); frame.isPresent(); frame = client.tryReadFrame()) {
        int id = KafkaFrames.correlationIdOfRequest(frame.get());
        boolean handshake = ByteBuffer.wrap(frame.get()).getShort(4) == ApiKeys.SASL_HANDSHAKE.id;
        client.write(
            handshake
                ? KafkaFrames.response(
                    ApiKeys.SASL_HANDSHAKE, 1, id, new SaslHandshakeResponseData())
                : metadata(id));
      }
    }

    private byte[] metadata(int correlationId) {
      var body = new MetadataResponseData().setClusterId(clusterId);
      brokers.forEach(
          (id, address) ->
              body.brokers()
                  .add(
                      new MetadataResponseBroker()
                          .setNodeId(id)
                          .setHost(address.host())
                          .setPort(address.port())));
      return KafkaFrames.response(
          ApiKeys.METADATA, MetadataProbeCodec.VERSION, correlationId, body);
    }
  }
}
