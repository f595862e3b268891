// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.upstream;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.proxy.protocol.MetadataProbeCodec;
import dev.sluice.proxy.runtime.KafkaFrames;
import dev.sluice.proxy.runtime.ProxyFixture;
import dev.sluice.proxy.runtime.StubBroker;
import dev.sluice.proxy.runtime.TestSocket;
import dev.sluice.proxy.runtime.metrics.DisconnectCause;
import java.io.IOException;
import java.util.Arrays;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseBroker;
import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Checks that strangers cannot make a healthy cluster look broken. */
class PortScanTest {
  /** What nmap sends to detect the Apple Filing Protocol. It starts like a Produce request. */
  private static final byte[] AFP_PROBE = {0, 3, 0, 1, 0, 0, 0, 0, 0, 0, 0, 2, 0, 0, 0, 0, 15, 0};

  private final MetadataResponseData metadata = new MetadataResponseData().setClusterId("kafka");

  @AutoClose
  private final StubBroker broker = new StubBroker(TestSocket::readToEnd, this::advertise);

  @BeforeEach
  void listOnlyFirstBroker() {
    metadata
        .brokers()
        .add(
            new MetadataResponseBroker()
                .setNodeId(1)
                .setHost("127.0.0.1")
                .setPort(broker.endpoint().port()));
  }

  @Test
  void shouldNotReportOutageForPortOfNoBroker() throws IOException {
    try (var proxy = ProxyFixture.serving(broker)) {
      try (var scanner = TestSocket.connect(proxy.node(2))) {
        scanner.write(KafkaFrames.heartbeat(1)).assertReset();
      }

      await().until(() -> proxy.disconnects() == 1);
      assertThat(proxy.disconnects(DisconnectCause.UPSTREAM_UNREACHABLE)).isZero();
    }
  }

  @Test
  void shouldReportOutageOfListedBroker() throws IOException {
    try (var proxy = ProxyFixture.serving(broker)) {
      broker.stopAccepting();
      try (var client = TestSocket.connect(proxy.node(1))) {
        client.write(KafkaFrames.heartbeat(1)).assertReset();
      }

      proxy.awaitDisconnect(DisconnectCause.UPSTREAM_UNREACHABLE);
    }
  }

  @Test
  void shouldNotTakeOtherProtocolForRemovedApiVersion() throws IOException {
    try (var proxy = ProxyFixture.serving(broker)) {
      try (var scanner = proxy.connect()) {
        // The proxy needs a Produce request's acks and timeout before it forwards anything.
        scanner.write(Arrays.copyOf(AFP_PROBE, 64));
        await()
            .until(
                () ->
                    proxy.registry().find("sluice.requests").counters().stream()
                        .anyMatch(counter -> counter.count() > 0));
      }

      await().until(() -> proxy.disconnects() == 1);
      assertThat(proxy.status().removedApiRequests()).isZero();
    }
  }

  private void advertise(TestSocket peer) throws IOException {
    peer.write(KafkaFrames.response(ApiKeys.METADATA, MetadataProbeCodec.VERSION, 0, metadata));
    peer.readToEnd();
  }
}
