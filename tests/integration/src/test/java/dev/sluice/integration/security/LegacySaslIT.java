// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.security;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.integration.fixture.EmbeddedProxy;
import dev.sluice.integration.fixture.TlsProxyConfigs;
import dev.sluice.proxy.protocol.Endpoint;
import dev.sluice.proxy.runtime.KafkaFrames;
import dev.sluice.proxy.runtime.TestSocket;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Base64;
import java.util.List;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Authenticates with a real broker after SaslHandshake version 0. */
@ExtendWith(TlsTestBroker.Extension.class)
@Tag("integration")
@Tag("tls")
class LegacySaslIT {

  @ParameterizedTest
  @ValueSource(strings = {"PLAIN", "OAUTHBEARER"})
  void shouldAuthenticateAndRewriteAddresses(String mechanism, TlsTestBroker kafka)
      throws Exception {
    try (var proxy = startProxy(kafka)) {
      var bootstrap = bootstrap(proxy);
      var node = new Endpoint(bootstrap.host(), bootstrap.port() + 1);
      // The node port comes first, so that the proxy has to verify its route.
      for (var endpoint : List.of(node, bootstrap)) {
        try (var client = TestSocket.connect(endpoint)) {
          sendCredentials(client, mechanism, TlsTestBroker.PASSWORD);
          assertThat(client.readFrame()).as("an empty token").isEqualTo(new byte[4]);

          var request = new MetadataRequestData().setTopics(List.of());
          var frame =
              client.write(KafkaFrames.request(ApiKeys.METADATA, 1, 2, request)).readFrame();

          var response =
              new MetadataResponseData(
                  KafkaFrames.responseBody(ApiKeys.METADATA, 1, frame), (short) 1);
          assertThat(response.brokers()).extracting(b -> b.port()).containsExactly(node.port());
        }
      }
    }
  }

  @Test
  void shouldDisconnectWhenPasswordIsWrong(TlsTestBroker kafka) throws Exception {
    try (var proxy = startProxy(kafka);
        var client = TestSocket.connect(bootstrap(proxy))) {
      sendCredentials(client, "PLAIN", "a-wrong-one");

      assertThat(client.readToEnd()).isEmpty();
    }
  }

  private static void sendCredentials(TestSocket client, String mechanism, String password)
      throws IOException {
    var handshake = new SaslHandshakeRequestData().setMechanism(mechanism);
    client.write(KafkaFrames.request(ApiKeys.SASL_HANDSHAKE, 0, 1, handshake)).readFrame();
    var token =
        (mechanism.equals("PLAIN")
                ? "\0alice\0" + password
                : "n,,\1auth=Bearer %s.%s.\1\1"
                    .formatted(
                        base64("{\"alg\":\"none\"}"),
                        base64("{\"sub\":\"alice\",\"exp\":4000000000}")))
            .getBytes(UTF_8);
    client.write(ByteBuffer.allocate(4 + token.length).putInt(token.length).put(token).array());
  }

  private static String base64(String json) {
    return Base64.getUrlEncoder().withoutPadding().encodeToString(json.getBytes(UTF_8));
  }

  private static Endpoint bootstrap(EmbeddedProxy proxy) {
    return EmbeddedProxy.parseEndpoints(proxy.bootstrapServers("orders")).getFirst();
  }

  private static EmbeddedProxy startProxy(TlsTestBroker kafka) {
    return TlsIT.startProxy(
        TlsProxyConfigs.withUpstreamTls(
            TlsProxyConfigs.portRouted("orders", kafka.endpoints(TlsTestBroker.SASL_LISTENER)),
            kafka.upstreamTls()));
  }
}
