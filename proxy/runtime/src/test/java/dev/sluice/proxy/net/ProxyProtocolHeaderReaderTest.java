package dev.sluice.proxy.net;

import static dev.sluice.proxy.ConfigOverrides.withGateways;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.lifecycle.VirtualClusterFailurePolicy;
import dev.sluice.lifecycle.VirtualClusterState.Serving;
import dev.sluice.localcluster.FreePorts;
import dev.sluice.proxy.ConfigOverrides;
import dev.sluice.proxy.KafkaFrames;
import dev.sluice.proxy.ProxyFixture;
import dev.sluice.proxy.StubBroker;
import dev.sluice.proxy.config.GatewayConfig;
import dev.sluice.proxy.config.GatewayConfig.ProxyProtocol;
import dev.sluice.proxy.config.LimitsConfig;
import dev.sluice.proxy.config.NetworkConfig;
import dev.sluice.proxy.metrics.DisconnectCause;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.List;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

/** Tests connections from a load balancer that uses the PROXY protocol. */
class ProxyProtocolHeaderReaderTest {

  private static final byte[] HTTP_REQUEST =
      "GET / HTTP/1.1\r\n\r\n".getBytes(StandardCharsets.US_ASCII);
  private static final byte[] VERSION_1 =
      "PROXY TCP4 192.0.2.7 192.0.2.1 5555 443\r\n".getBytes(StandardCharsets.US_ASCII);

  /** A header with the source address 2001:db8::7, port 5555. */
  private static final byte[] VERSION_2 =
      HexFormat.of()
          .parseHex(
              "0d0a0d0a000d0a515549540a" // Signature.
                  + "2121" // Version 2, PROXY; TCP over IPv6.
                  + "0024" // Length of the address block.
                  + "20010db8000000000000000000000007"
                  + "20010db8000000000000000000000001"
                  + "15b3"
                  + "01bb");

  /** The header of a load balancer's health check. */
  private static final byte[] LOCAL =
      HexFormat.of().parseHex("0d0a0d0a000d0a515549540a" + "2000" + "0000");

  @Test
  void shouldReadClientAddressFromV1AndV2Headers() throws Exception {
    assertThat(warningAfterSending(ProxyProtocol.REQUIRED, VERSION_1, HTTP_REQUEST))
        .contains("192.0.2.7:5555");
    assertThat(warningAfterSending(ProxyProtocol.ALLOWED, VERSION_2, HTTP_REQUEST))
        .contains("2001:db8:0:0:0:0:0:7");
  }

  @Test
  void shouldUseSocketAddressForLocalCommand() throws Exception {
    assertThat(warningAfterSending(ProxyProtocol.REQUIRED, LOCAL, HTTP_REQUEST))
        .contains("127.0.0.1");
  }

  @Test
  void shouldCloseConnectionWithoutRequiredHeader() throws Exception {
    assertThat(warningAfterSending(ProxyProtocol.REQUIRED, HTTP_REQUEST))
        .contains("missing PROXY protocol header", "required");
  }

  @Test
  void shouldCloseConnectionWithMalformedHeader() throws Exception {
    assertThat(
            warningAfterSending(
                ProxyProtocol.REQUIRED,
                "PROXY TCP4 invalid 192.0.2.1 1 2\r\n".getBytes(StandardCharsets.US_ASCII)))
        .contains("malformed PROXY protocol header");
  }

  @Test
  void shouldServeConnectionWithoutOptionalHeader() throws Exception {
    try (var broker = StubBroker.echo();
        var proxy = start(broker, ProxyProtocol.ALLOWED);
        var client = proxy.connect()) {
      client.write(KafkaFrames.heartbeat(1));
      assertThat(client.readFrame()).isEqualTo(KafkaFrames.echoResponse(KafkaFrames.heartbeat(1)));
    }
  }

  @Test
  void shouldServeRequestAfterSplitHeader() throws Exception {
    var bytes = KafkaFrames.concat(VERSION_2, KafkaFrames.heartbeat(1));
    try (var broker = StubBroker.echo();
        var proxy = start(broker, ProxyProtocol.REQUIRED)) {
      for (int splitIndex = 1; splitIndex < bytes.length; splitIndex += 7) {
        try (var client = proxy.connect()) {
          client.write(bytes, 0, splitIndex);
          client.write(bytes, splitIndex, bytes.length);
          assertThat(client.readFrame())
              .isEqualTo(KafkaFrames.echoResponse(KafkaFrames.heartbeat(1)));
        }
      }
    }
  }

  @Test
  void shouldLimitConnectionsPerAddressInHeader() throws Exception {
    var request = KafkaFrames.heartbeat(1);
    try (var broker = StubBroker.echo();
        var proxy =
            start(
                broker,
                ProxyProtocol.REQUIRED,
                new LimitsConfig(1 << 20, 10, 10, 1, OptionalLong.empty()))) {
      try (var first = proxy.connect();
          var otherAddress = proxy.connect();
          var sameAddress = proxy.connect()) {
        first.write(VERSION_1).write(request).readFrame();
        otherAddress.write(VERSION_2).write(request).readFrame();
        assertThat(sameAddress.write(KafkaFrames.concat(VERSION_1, request)).readToEnd()).isEmpty();
      }
      proxy.awaitNoConnections();
      assertThat(proxy.log().connectionWarnings())
          .singleElement()
          .asString()
          .contains("limits.maxConnectionsPerAddress of 1", "192.0.2.7");
      try (var later = proxy.connect()) {
        later.write(VERSION_1).write(request).readFrame();
      }
    }
  }

  private static String warningAfterSending(ProxyProtocol mode, byte[]... chunks) throws Exception {
    try (var broker = StubBroker.echo();
        var proxy = start(broker, mode);
        var client = proxy.connect()) {
      client.write(KafkaFrames.concat(chunks));
      assertThat(client.readToEnd()).isEmpty();
      client.disconnect();
      proxy.awaitDisconnect(DisconnectCause.BAD_REQUEST);
      return String.join("; ", proxy.log().connectionWarnings());
    }
  }

  private static ProxyFixture start(StubBroker broker, ProxyProtocol mode) {
    return start(broker, mode, LimitsConfig.DEFAULT);
  }

  private static ProxyFixture start(StubBroker broker, ProxyProtocol mode, LimitsConfig limits) {
    var plain =
        ProxyFixture.clusterConfig(
            ProxyFixture.NAME, broker.endpoint(), FreePorts.allocateRange(ProxyFixture.NODES + 1));
    var gateway = plain.gateways().getFirst();
    var cluster =
        withGateways(
            ConfigOverrides.withLimits(plain, limits),
            List.of(
                new GatewayConfig(
                    gateway.name(),
                    gateway.bindAddress(),
                    gateway.bootstrapAddress(),
                    gateway.nodeRouting(),
                    gateway.advertisedBrokerAddressPattern(),
                    gateway.tls(),
                    mode)));
    var proxy =
        ProxyFixture.start(
            NetworkConfig.DEFAULT, VirtualClusterFailurePolicy.DEFAULT, List.of(cluster));
    proxy.awaitState(ProxyFixture.NAME, Serving.class);
    return proxy;
  }
}
