// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.net;

import static dev.sluice.proxy.runtime.ConfigOverrides.withGateways;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.sluice.localcluster.ports.FreePorts;
import dev.sluice.localcluster.ports.LoopbackAliases;
import dev.sluice.proxy.lifecycle.VirtualClusterFailurePolicy;
import dev.sluice.proxy.lifecycle.VirtualClusterState.SwitchMode;
import dev.sluice.proxy.runtime.ConfigOverrides;
import dev.sluice.proxy.runtime.KafkaFrames;
import dev.sluice.proxy.runtime.ProxyFixture;
import dev.sluice.proxy.runtime.ProxyOperations;
import dev.sluice.proxy.runtime.StubBroker;
import dev.sluice.proxy.runtime.TestLimits;
import dev.sluice.proxy.runtime.TestSocket;
import dev.sluice.proxy.runtime.config.GatewayConfig.ProxyProtocol;
import dev.sluice.proxy.runtime.config.IpRange;
import dev.sluice.proxy.runtime.config.LimitsConfig;
import dev.sluice.proxy.runtime.config.VirtualClusterConfig;
import dev.sluice.proxy.runtime.metrics.DisconnectCause;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.List;
import java.util.OptionalLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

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

  @ParameterizedTest
  @EnumSource(names = {"ALLOWED", "REQUIRED"})
  void shouldAcceptHeaderOnlyFromTrustedSender(ProxyProtocol mode) throws Exception {
    int port = FreePorts.allocateRange(ProxyFixture.NODES + 1);
    try (var broker = StubBroker.echo();
        var proxy = start(cluster(broker, port, mode, "::1", "127.0.0.2/31"))) {
      for (var header : List.of(VERSION_1, VERSION_2, LOCAL)) {
        try (var trusted = connectFrom("127.0.0.3", port + 1);
            var untrusted = connectFrom("127.0.0.4", port + 1)) {
          assertServed(trusted, header);
          assertNotServed(untrusted, header);
        }
      }

      assertThat(broker.connectionCount()).isEqualTo(3);
      proxy.awaitNoConnections();
      assertThat(proxy.disconnects(DisconnectCause.BAD_REQUEST)).isZero();
      await().until(() -> proxy.disconnects(DisconnectCause.UNTRUSTED) == 3);
      assertThat(proxy.log().connectionWarnings().getFirst())
          .contains("from 127.0.0.4, which is not in proxyProtocol.trustedSenders")
          .doesNotContain("192.0.2.7");
    }
  }

  @Test
  void shouldTrustNoSenderWithoutList() throws Exception {
    int port = FreePorts.allocateRange(ProxyFixture.NODES + 1);
    try (var broker = StubBroker.echo();
        var proxy = start(cluster(broker, port, ProxyProtocol.ALLOWED));
        var forger = proxy.connect();
        var direct = proxy.connect()) {
      assertNotServed(forger, VERSION_1);
      assertServed(direct, new byte[0]);
    }
  }

  @Test
  void shouldNotAcceptSecondHeaderFromClientBehindLoadBalancer() throws Exception {
    assertThat(
            warningAfterSending(
                ProxyProtocol.REQUIRED, VERSION_2, VERSION_1, KafkaFrames.heartbeat(1)))
        .contains("2001:db8:0:0:0:0:0:7")
        .doesNotContain("192.0.2.7");
  }

  @ParameterizedTest
  @EnumSource(names = {"HANDOVER", "DRAIN"})
  void shouldApplyNewListToOpenAndQueuedConnections(SwitchMode mode) throws Exception {
    int port = FreePorts.allocateRange(ProxyFixture.NODES + 1);
    try (var broker = StubBroker.echo();
        var proxy = start(cluster(broker, port, ProxyProtocol.REQUIRED, "127.0.0.0/8"));
        var open = connectFrom("127.0.0.4", port);
        var stalled = connectFrom("127.0.0.3", port)) {
      assertServed(open, VERSION_1);
      stalled.write(VERSION_1).write(KafkaFrames.heartbeat(1, 100), 0, 50);
      await().until(() -> broker.connectionCount() == 2);

      ProxyOperations.switchTo(
          proxy, cluster(broker, port, ProxyProtocol.REQUIRED, "127.0.0.3"), mode);

      assertNotServed(open, new byte[0]);
      proxy.awaitDisconnect(DisconnectCause.UNTRUSTED);
      try (var untrusted = connectFrom("127.0.0.4", port);
          var trusted = connectFrom("127.0.0.3", port)) {
        stalled.reset(); // Ends the drain.
        assertNotServed(untrusted, VERSION_1);
        assertServed(trusted, VERSION_1);
      }
    }
  }

  @Test
  void shouldCheckSenderOfConnectionThatArrivesDuringFinalDrain() throws Exception {
    int port = FreePorts.allocateRange(ProxyFixture.NODES + 1);
    try (var broker = StubBroker.echo();
        var proxy = start(cluster(broker, port, ProxyProtocol.REQUIRED, "127.0.0.3"));
        var stalled = connectFrom("127.0.0.3", port)) {
      stalled.write(VERSION_1).write(KafkaFrames.heartbeat(1, 100), 0, 50);
      await().until(() -> broker.connectionCount() == 1);
      ProxyOperations.awaitResult(proxy.proxy().drain(ProxyFixture.NAME));

      try (var untrusted = connectFrom("127.0.0.4", port);
          var trusted = connectFrom("127.0.0.3", port)) {
        assertNotServed(untrusted, VERSION_1);
        assertServed(trusted, VERSION_1);
      }
      stalled.reset(); // Ends the drain.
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
    int port = FreePorts.allocateRange(ProxyFixture.NODES + 1);
    return start(ConfigOverrides.withLimits(cluster(broker, port, mode, "127.0.0.1"), limits));
  }

  private static ProxyFixture start(VirtualClusterConfig cluster) {
    var proxy =
        ProxyFixture.start(
            TestLimits.NETWORK, VirtualClusterFailurePolicy.DEFAULT, List.of(cluster));
    proxy.awaitServing(ProxyFixture.NAME);
    return proxy;
  }

  private static VirtualClusterConfig cluster(
      StubBroker broker, int port, ProxyProtocol mode, String... trustedSenders) {
    var plain = ProxyFixture.clusterConfig(ProxyFixture.NAME, broker.endpoint(), port);
    var senders = Stream.of(trustedSenders).map(text -> IpRange.parse(text).orElseThrow()).toList();
    return withGateways(
        plain, List.of(plain.gateways().getFirst().withProxyProtocol(mode, senders)));
  }

  private static TestSocket connectFrom(String source, int port) throws IOException {
    assumeTrue(LoopbackAliases.exist(), LoopbackAliases.SKIP_REASON);
    return new TestSocket(new Socket("127.0.0.1", port, InetAddress.ofLiteral(source), 0));
  }

  private static void assertServed(TestSocket client, byte[] header) throws IOException {
    assertThat(client.write(KafkaFrames.concat(header, KafkaFrames.heartbeat(1))).readFrame())
        .isEqualTo(KafkaFrames.echoResponse(KafkaFrames.heartbeat(1)));
  }

  private static void assertNotServed(TestSocket client, byte[] header) {
    assertThatThrownBy(() -> assertServed(client, header)).isInstanceOf(IOException.class);
  }
}
