// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.login;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.proxy.runtime.KafkaFrames;
import dev.sluice.proxy.runtime.TestSocket;
import java.io.IOException;
import java.security.NoSuchAlgorithmException;
import java.util.List;
import javax.security.auth.callback.NameCallback;
import javax.security.auth.callback.PasswordCallback;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.message.SaslHandshakeResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.security.scram.internals.ScramMechanism;
import org.apache.kafka.common.security.scram.internals.ScramSaslClient;

/** Plays a client's side of SASL on a socket. */
record SaslTestClient(TestSocket socket) implements AutoCloseable {

  static final String SCRAM = "SCRAM-SHA-256";

  static byte[] handshakeRequest(String mechanism) {
    return KafkaFrames.request(
        ApiKeys.SASL_HANDSHAKE, 1, 1, new SaslHandshakeRequestData().setMechanism(mechanism));
  }

  static byte[] tokenRequest(byte[] token) {
    return KafkaFrames.request(
        ApiKeys.SASL_AUTHENTICATE, 1, 2, new SaslAuthenticateRequestData().setAuthBytes(token));
  }

  static byte[] apiVersionsRequest() {
    return KafkaFrames.request(
        ApiKeys.API_VERSIONS,
        3,
        0,
        new ApiVersionsRequestData().setClientSoftwareName("lib").setClientSoftwareVersion("1"));
  }

  static ScramSaslClient scramClient(String user, String password) throws NoSuchAlgorithmException {
    return new ScramSaslClient(
        ScramMechanism.SCRAM_SHA_256,
        callbacks -> {
          for (var callback : callbacks) {
            if (callback instanceof NameCallback name) {
              name.setName(user);
            } else if (callback instanceof PasswordCallback secret) {
              secret.setPassword(password.toCharArray());
            }
          }
        });
  }

  List<ApiKeys> apiVersions() throws IOException {
    var body =
        KafkaFrames.responseBody(
            ApiKeys.API_VERSIONS, 3, socket.write(apiVersionsRequest()).readFrame());
    return new ApiVersionsResponseData(body, (short) 3)
        .apiKeys().stream().map(api -> ApiKeys.forId(api.apiKey())).toList();
  }

  Errors handshake(String mechanism) throws IOException {
    var body =
        KafkaFrames.responseBody(
            ApiKeys.SASL_HANDSHAKE, 1, socket.write(handshakeRequest(mechanism)).readFrame());
    return Errors.forCode(new SaslHandshakeResponseData(body, (short) 1).errorCode());
  }

  SaslAuthenticateResponseData send(byte[] token) throws IOException {
    return new SaslAuthenticateResponseData(
        KafkaFrames.responseBody(
            ApiKeys.SASL_AUTHENTICATE, 1, socket.write(tokenRequest(token)).readFrame()),
        (short) 1);
  }

  /** Logs in with Kafka's own client, which also checks the server's signature. */
  Errors scram(String user, String password) throws Exception {
    assertThat(handshake(SCRAM)).isEqualTo(Errors.NONE);
    var client = scramClient(user, password);
    var challenge = send(client.evaluateChallenge(new byte[0])).authBytes();
    var last = send(client.evaluateChallenge(challenge));
    if (last.errorCode() == Errors.NONE.code()) {
      client.evaluateChallenge(last.authBytes());
    }
    return Errors.forCode(last.errorCode());
  }

  /** Returns the user as whom a {@link PlainStubBroker} gets a request. */
  String brokerUser() throws IOException {
    var response = socket.write(KafkaFrames.heartbeat(9)).readFrame();
    return new String(response, 8, response.length - 8, UTF_8);
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
