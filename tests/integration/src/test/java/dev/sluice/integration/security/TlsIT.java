// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.integration.fixture.EmbeddedProxy;
import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.RawKafkaClient;
import dev.sluice.integration.fixture.TlsProxyConfigs;
import dev.sluice.localcluster.ports.FreePorts;
import dev.sluice.proxy.protocol.Endpoint;
import dev.sluice.proxy.runtime.config.VirtualClusterConfig;
import java.io.EOFException;
import java.net.SocketException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.IntStream;
import javax.net.ssl.SSLException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.errors.SslAuthenticationException;
import org.apache.kafka.common.message.MetadataRequestData;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Tests TLS between real clients, the proxy and a real broker. */
@ExtendWith(TlsTestBroker.Extension.class)
@Tag("integration")
@Tag("tls")
class TlsIT {

  private static final int RECORDS = 300;

  @Test
  void shouldUseTlsOnBothSides(TlsTestBroker kafka) throws Exception {
    var config =
        TlsProxyConfigs.withUpstreamTls(
            TlsProxyConfigs.withGatewayTls(
                TlsProxyConfigs.portRouted("orders", kafka.endpoints(TlsTestBroker.TLS_LISTENER)),
                kafka.gatewayTls()),
            kafka.upstreamTls());
    try (var proxy = startProxy(config)) {
      assertProduceAndConsume(proxy.bootstrapServers("orders"), kafka.tlsClientConfig());
    }
  }

  @Test
  @Tag("acceptance")
  void shouldUseMutualTlsAndRejectClientWithoutCertificate(TlsTestBroker kafka) throws Exception {
    var config =
        TlsProxyConfigs.withUpstreamTls(
            TlsProxyConfigs.withGatewayTls(
                TlsProxyConfigs.portRouted("orders", kafka.endpoints(TlsTestBroker.MTLS_LISTENER)),
                kafka.gatewayMutualTls()),
            kafka.upstreamMutualTls());
    try (var proxy = startProxy(config)) {
      assertProduceAndConsume(proxy.bootstrapServers("orders"), kafka.mutualTlsClientConfig());

      assertThatThrownBy(
              () -> createTopic(proxy.bootstrapServers("orders"), kafka.tlsClientConfig()))
          .rootCause()
          .isInstanceOfAny(SslAuthenticationException.class, SSLException.class);
    }
  }

  @Test
  void shouldRouteKnownSniHostAndRejectUnknownHost(TlsTestBroker kafka) throws Exception {
    int port = FreePorts.allocateRange(1);
    var config =
        TlsProxyConfigs.withUpstreamTls(
            TlsProxyConfigs.sniRouted(
                "orders", kafka.endpoints(TlsTestBroker.TLS_LISTENER), port, kafka.gatewayTls()),
            kafka.upstreamTls());
    try (var _ = startProxy(config)) {
      assertProduceAndConsume("orders.sluice.test:" + port, kafka.tlsClientConfig());
      assertThatThrownBy(() -> createTopic("nobody.sluice.test:" + port, kafka.tlsClientConfig()))
          .hasStackTraceContaining("unrecognized_name");
    }
  }

  @Test
  @Tag("acceptance")
  void shouldRejectBrokerHostNameMismatchUnlessInsecure(TlsTestBroker kafka) throws Exception {
    var broker = kafka.endpoints(TlsTestBroker.TLS_LISTENER).getFirst();
    var mismatchedHost = List.of(new Endpoint("kafka.sluice.test", broker.port()));
    var config = TlsProxyConfigs.portRouted("orders", mismatchedHost);
    try (var _ = startProxy(TlsProxyConfigs.withUpstreamTls(config, kafka.upstreamTls()));
        var client = new RawKafkaClient(config.gateways().getFirst().bootstrapAddress())) {
      assertThatThrownBy(() -> client.sendAndReceive(new MetadataRequestData(), (short) 12))
          .as("the proxy closes the connection")
          .isInstanceOfAny(EOFException.class, SocketException.class);
    }
    try (var proxy =
        startProxy(TlsProxyConfigs.withUpstreamTls(config, kafka.insecureUpstreamTls()))) {
      assertProduceAndConsume(proxy.bootstrapServers("orders"), Map.of());
    }
  }

  static EmbeddedProxy startProxy(VirtualClusterConfig... configs) {
    var proxy = EmbeddedProxy.start(List.of(configs), EmbeddedProxy.SERVE_REMAINING);
    proxy.awaitServing();
    return proxy;
  }

  static void assertProduceAndConsume(String bootstrapServers, Map<String, String> clientConfig)
      throws Exception {
    var topic = createTopic(bootstrapServers, clientConfig);
    var clients = new JavaClients(bootstrapServers);
    try (var producer = clients.producer(new HashMap<>(clientConfig));
        var consumer = clients.consumer("g-" + topic, new HashMap<>(clientConfig))) {
      JavaClients.produce(producer, topic, RECORDS);
      consumer.subscribe(List.of(topic));
      assertThat(JavaClients.consume(consumer, RECORDS))
          .containsExactlyInAnyOrderElementsOf(
              IntStream.range(0, RECORDS).mapToObj(i -> "v" + i).toList());
    }
  }

  static String createTopic(String bootstrapServers, Map<String, String> clientConfig)
      throws Exception {
    var topic = "t-" + UUID.randomUUID();
    var adminConfig = new JavaClients(bootstrapServers).config(new HashMap<>(clientConfig));
    try (var admin = Admin.create(adminConfig)) {
      JavaClients.getResult(admin.createTopics(List.of(new NewTopic(topic, 1, (short) 1))).all());
    }
    return topic;
  }
}
