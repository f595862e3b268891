// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.client;

import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.config.SaslConfigs;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.requests.ApiVersionsRequest;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.utils.Utils;

/**
 * Detects a wrong {@code security.protocol} or {@code sasl.mechanism}, which Kafka clients report
 * only as a timeout.
 */
final class SecurityProtocolProbe {

  private static final int TIMEOUT_MS = 2_000;
  private static final int MAX_ADDRESSES = 3;
  private static final int CORRELATION_ID = 0x536c7569;

  /** The first two bytes of a TLS alert record. */
  private static final int TLS_ALERT = 0x1503;

  private SecurityProtocolProbe() {}

  /**
   * Describes how the first listener that responds differs from the client's protocol, if it does.
   */
  static Optional<String> findMismatch(
      String bootstrapAddresses, Map<String, Object> clientConfig) {
    List<String> addresses =
        Stream.of(bootstrapAddresses.split(","))
            .map(String::strip)
            .filter(entry -> !entry.isEmpty())
            .limit(MAX_ADDRESSES)
            .toList();
    for (String address : addresses) {
      try {
        // AdminClientConfig resolves the variables of config providers.
        String protocol =
            new AdminClientConfig(clientConfig)
                .getString(AdminClientConfig.SECURITY_PROTOCOL_CONFIG)
                .toUpperCase(Locale.ROOT);
        var node = new Node(0, Utils.getHost(address), Utils.getPort(address));
        String prefix =
            "security.protocol is %s, but the listener at %s ".formatted(protocol, address);
        return findMismatch(node, protocol, clientConfig).map(problem -> prefix + problem);
      } catch (IOException | KafkaException _) {
        // Inconclusive: the node is down, or the Admin client reports the same error.
      }
    }
    return Optional.empty();
  }

  private static Optional<String> findMismatch(
      Node node, String protocol, Map<String, Object> clientConfig) throws IOException {
    boolean tls = usesTls(node);
    if (tls != protocol.endsWith("SSL")) {
      return Optional.of(
          tls
              ? "requires TLS. Use SSL or SASL_SSL"
              : "does not use TLS. Use PLAINTEXT or SASL_PLAINTEXT");
    }
    var withoutSasl = new HashMap<>(clientConfig);
    withoutSasl.put(AdminClientConfig.SECURITY_PROTOCOL_CONFIG, tls ? "SSL" : "PLAINTEXT");
    List<String> offered = ApiVersionsProbe.saslMechanisms(node, withoutSasl, TIMEOUT_MS);
    if (!offered.isEmpty() && !protocol.startsWith("SASL")) {
      return Optional.of("requires SASL. Use SASL_" + protocol);
    }
    String mechanism = new AdminClientConfig(clientConfig).getString(SaslConfigs.SASL_MECHANISM);
    if (!offered.isEmpty() && !offered.contains(mechanism)) {
      String choices = String.join(" or ", offered);
      return Optional.of("does not offer the sasl.mechanism '" + mechanism + "'. Use " + choices);
    }
    return Optional.empty();
  }

  /** Sends an unencrypted ApiVersions request, which a TLS listener rejects with an alert. */
  private static boolean usesTls(Node node) throws IOException {
    byte[] request =
        Utils.toArray(
            new ApiVersionsRequest.Builder()
                .build((short) 0)
                .serializeWithHeader(
                    new RequestHeader(
                        ApiKeys.API_VERSIONS, (short) 0, "sluice-roller", CORRELATION_ID)));
    try (Socket socket = new Socket()) {
      socket.connect(new InetSocketAddress(node.host(), node.port()), TIMEOUT_MS);
      socket.setSoTimeout(TIMEOUT_MS);
      socket
          .getOutputStream()
          .write(
              ByteBuffer.allocate(Integer.BYTES + request.length)
                  .putInt(request.length)
                  .put(request)
                  .array());
      var response = new DataInputStream(socket.getInputStream());
      if (response.readInt() >>> Short.SIZE == TLS_ALERT) {
        return true;
      }
      if (response.readInt() != CORRELATION_ID) {
        throw new IOException("not a Kafka response");
      }
      return false;
    }
  }
}
