package dev.sluice.proxy;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.lifecycle.VirtualClusterState.Way;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A reload fails for a wrong upstream TLS configuration, but not for a restarting broker. */
class UpstreamTlsCheckTest {

  private static final int TLS_HANDSHAKE_RECORD = 0x16;

  @TempDir private Path directory;

  @Test
  void shouldAcceptReloadWhenHandshakeIsReset() throws Exception {
    assertThat(enableTls(new StubBroker(Peer::reset), NetworkConfig.DEFAULT)).isEqualTo(2);
  }

  @Test
  void shouldAcceptReloadWhenBrokerClosesDuringHandshake() throws Exception {
    assertThat(
            enableTls(new StubBroker(peer -> peer.halfClose().readToEnd()), NetworkConfig.DEFAULT))
        .isEqualTo(2);
  }

  @Test
  void shouldAcceptReloadWhenHandshakeTimesOut() throws Exception {
    assertThat(enableTls(new StubBroker(Peer::readToEnd), Wishes.handshake(Duration.ofMillis(100))))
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
                        Frames.response(ApiKeys.API_VERSIONS, 0, 0, new ApiVersionsResponseData()))
                    .readToEnd();
              }
            });
    assertThat(enableTls(broker, NetworkConfig.DEFAULT)).isEqualTo(1);
  }

  /** Returns the generation that serves after the reload. Closes the broker. */
  private int enableTls(StubBroker broker, NetworkConfig network) throws Exception {
    try (broker;
        var proxy =
            ProxyUnderTest.inFrontOf(broker, ProxyUnderTest.Wish.DEFAULT.network(network))) {
      var tls = new TlsUnderTest(directory).trusting();
      Asked.switched(
          proxy,
          proxy.view().spec().withUpstream(List.of(broker.endpoint()), Optional.of(tls)),
          Way.DRAIN);
      return Asked.untilSettled(proxy).generation();
    }
  }
}
