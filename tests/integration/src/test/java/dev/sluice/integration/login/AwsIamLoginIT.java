// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.login;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.sluice.proxy.runtime.KafkaFrames;
import dev.sluice.proxy.runtime.StubBroker;
import dev.sluice.proxy.runtime.TestSocket;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.message.SaslHandshakeResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.RequestHeader;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Installs Amazon's login module as a user would. A stub, not Amazon MSK, verifies its Signature
 * Version 4, which covers the broker's host name.
 */
@Tag("acceptance")
class AwsIamLoginIT {

  private static final String DOMAIN = ".test.c1.kafka.eu-west-1.amazonaws.com";
  private static final String SECRET_KEY = "aws-s3cret";
  private static final String MECHANISM = "AWS_MSK_IAM";

  private final Queue<String> signatures = new ConcurrentLinkedQueue<>();
  private final Queue<String> rejectedHosts = new ConcurrentLinkedQueue<>();

  @Test
  void shouldSignHostNameOfEachBroker(@TempDir Path directory) throws Exception {
    var hosts =
        Files.writeString(
            directory.resolve("hosts"), "127.0.0.1 localhost boot%1$s b-1%1$s".formatted(DOMAIN));
    Files.writeString(
        directory.resolve("iam.properties"),
        """
        sasl.mechanism=AWS_MSK_IAM
        sasl.jaas.config=software.amazon.msk.auth.iam.IAMLoginModule required;
        sasl.client.callback.handler.class=software.amazon.msk.auth.iam.IAMClientCallbackHandler
        """);
    var brokerName = new AtomicReference<>("b-1");
    try (var broker =
            new StubBroker(
                client -> serve(client, brokerName.get() + DOMAIN, client.socket().getLocalPort()),
                TestSocket::disconnect);
        var bootstrap =
            new StubBroker(
                client -> serve(client, "boot" + DOMAIN, broker.endpoint().port()),
                TestSocket::disconnect);
        var proxy = new LoginProxy(directory, "alice")) {
      proxy.configure(
          LoginProxy.USERS_FILE,
          "bootstrapServers: 'boot%s:%d'".formatted(DOMAIN, bootstrap.endpoint().port()),
          "{ users: [alice], propertiesFile: iam.properties }");
      proxy.start(
          Map.of(
              "SLUICE_FILTERS",
              Path.of("target", "aws-login-module").toAbsolutePath().toString(),
              "JAVA_OPTS",
              System.getenv().getOrDefault("JAVA_OPTS", "") + " -Djdk.net.hosts.file=" + hosts,
              "AWS_ACCESS_KEY_ID",
              "test",
              "AWS_SECRET_ACCESS_KEY",
              SECRET_KEY,
              "AWS_SESSION_TOKEN",
              SECRET_KEY + "-session"));

      proxy.connectAs("alice").close();
      assertThat(rejectedHosts).isEmpty();

      brokerName.set("b-2");
      assertThatThrownBy(() -> proxy.connectAs("alice")).isInstanceOf(IOException.class);
      assertThat(rejectedHosts).containsOnly("b-1" + DOMAIN);
      proxy.assertNoSecretShown(
          Stream.concat(Stream.of(SECRET_KEY), signatures.stream()).toArray(String[]::new));
    }
  }

  private void serve(TestSocket client, String host, int brokerPort) throws IOException {
    boolean authenticated = false;
    while (client.awaitData()) {
      var frame = ByteBuffer.wrap(client.readFrame()).position(Integer.BYTES);
      var header = RequestHeader.parse(frame);
      var api = header.apiKey();
      ApiMessage response;
      if (api == ApiKeys.SASL_HANDSHAKE) {
        var request =
            new SaslHandshakeRequestData(new ByteBufferAccessor(frame), header.apiVersion());
        assertThat(request.mechanism()).isEqualTo(MECHANISM);
        response = new SaslHandshakeResponseData().setMechanisms(List.of(MECHANISM));
      } else if (api == ApiKeys.SASL_AUTHENTICATE) {
        var request =
            new SaslAuthenticateRequestData(new ByteBufferAccessor(frame), header.apiVersion());
        authenticated = verify(new ObjectMapper().readTree(request.authBytes()), host);
        response =
            new SaslAuthenticateResponseData()
                .setErrorCode(
                    (authenticated ? Errors.NONE : Errors.SASL_AUTHENTICATION_FAILED).code())
                .setAuthBytes("{\"version\":\"2020_10_22\",\"request-id\":\"1\"}".getBytes(UTF_8));
      } else if (api == ApiKeys.METADATA && authenticated) {
        var metadata = new MetadataResponseData().setClusterId("msk");
        metadata
            .brokers()
            .add(
                new MetadataResponseData.MetadataResponseBroker()
                    .setNodeId(1)
                    .setHost("b-1" + DOMAIN)
                    .setPort(brokerPort));
        response = metadata;
      } else {
        return;
      }
      client.write(
          KafkaFrames.response(api, header.apiVersion(), header.correlationId(), response));
    }
  }

  private boolean verify(JsonNode token, String host) throws IOException {
    var signature = token.path("x-amz-signature").asText();
    signatures.add(signature);
    try {
      if (signature.equals(sign(token, host))) {
        return true;
      }
    } catch (GeneralSecurityException e) {
      throw new IOException(e);
    }
    rejectedHosts.add(token.path("host").asText());
    return false;
  }

  private static String sign(JsonNode token, String host) throws GeneralSecurityException {
    var query = new StringBuilder("Action=" + URLEncoder.encode("kafka-cluster:Connect", UTF_8));
    for (var name :
        List.of("Algorithm", "Credential", "Date", "Expires", "Security-Token", "SignedHeaders")) {
      var value = token.path("x-amz-" + name.toLowerCase(Locale.ROOT)).asText();
      query.append("&X-Amz-").append(name).append('=').append(URLEncoder.encode(value, UTF_8));
    }
    var request = String.join("\n", "GET", "/", query, "host:" + host, "", "host", sha256(""));
    var date = token.path("x-amz-date").asText();
    var scope = List.of(date.substring(0, 8), "eu-west-1", "kafka-cluster", "aws4_request");
    var key = ("AWS4" + SECRET_KEY).getBytes(UTF_8);
    for (var part : scope) {
      key = hmac(key, part);
    }
    var text =
        String.join("\n", "AWS4-HMAC-SHA256", date, String.join("/", scope), sha256(request));
    return HexFormat.of().formatHex(hmac(key, text));
  }

  private static byte[] hmac(byte[] key, String text) throws GeneralSecurityException {
    var mac = Mac.getInstance("HmacSHA256");
    mac.init(new SecretKeySpec(key, "HmacSHA256"));
    return mac.doFinal(text.getBytes(UTF_8));
  }

  private static String sha256(String text) throws GeneralSecurityException {
    return HexFormat.of()
        .formatHex(MessageDigest.getInstance("SHA-256").digest(text.getBytes(UTF_8)));
  }
}
