// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.upstream;

import static dev.sluice.proxy.runtime.ConfigOverrides.withUpstream;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.proxy.lifecycle.VirtualClusterState.SwitchMode;
import dev.sluice.proxy.runtime.KafkaFrames;
import dev.sluice.proxy.runtime.ProxyFixture;
import dev.sluice.proxy.runtime.ProxyOperations;
import dev.sluice.proxy.runtime.ProxyTlsFixture;
import dev.sluice.proxy.runtime.StubBroker;
import dev.sluice.proxy.runtime.TestLimits;
import dev.sluice.proxy.runtime.TestSocket;
import dev.sluice.proxy.runtime.config.NetworkConfig;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A reload fails for a wrong upstream TLS configuration, but not for a restarting broker. */
@Tag("tls")
@Tag("integration")
class UpstreamTlsCheckTest {

  private static final int TLS_HANDSHAKE_RECORD = 0x16;

  @TempDir private Path directory;

  @Test
  void shouldAcceptReloadWhenHandshakeIsReset() throws Exception {
    assertThat(enableTls(new StubBroker(TestSocket::reset), TestLimits.NETWORK)).isEqualTo(2);
  }

  @Test
  void shouldAcceptReloadWhenBrokerClosesDuringHandshake() throws Exception {
    assertThat(enableTls(new StubBroker(peer -> peer.halfClose().readToEnd()), TestLimits.NETWORK))
        .isEqualTo(2);
  }

  @Test
  void shouldAcceptReloadWhenHandshakeTimesOut() throws Exception {
    assertThat(
            enableTls(
                new StubBroker(TestSocket::readToEnd),
                TestLimits.handshakeTimeout(Duration.ofMillis(100))))
        .isEqualTo(2);
  }

  @Test
  void shouldRejectReloadWhenListenerIsPlaintext() throws Exception {
    var broker =
        new StubBroker(
            peer -> {
              if (peer.read() == TLS_HANDSHAKE_RECORD) {
                peer.reset();
              } else {
                peer.write(
                        KafkaFrames.response(
                            ApiKeys.API_VERSIONS, 0, 0, new ApiVersionsResponseData()))
                    .readToEnd();
              }
            });
    assertThat(enableTls(broker, TestLimits.NETWORK)).isEqualTo(1);
  }

  /** Returns the generation that serves after the reload. Closes the broker. */
  private int enableTls(StubBroker broker, NetworkConfig network) throws Exception {
    try (broker;
        var proxy =
            ProxyFixture.serving(broker, ProxyFixture.Options.DEFAULT.withNetwork(network))) {
      var tls = new ProxyTlsFixture(directory).clientConfig();
      ProxyOperations.switchTo(
          proxy,
          withUpstream(proxy.status().config(), List.of(broker.endpoint()), Optional.of(tls)),
          SwitchMode.DRAIN);
      return ProxyOperations.awaitReloadComplete(proxy).generation();
    }
  }
}
