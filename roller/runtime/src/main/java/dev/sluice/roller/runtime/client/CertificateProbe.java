// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.client;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import org.apache.kafka.common.utils.Utils;

/**
 * Reads when a listener's certificate expires. It needs no trust store, and sends no credentials.
 */
public final class CertificateProbe {

  /** Short, because a firewall often keeps Sluice from the controllers. */
  private static final int CONNECT_TIMEOUT_MS = 1_000;

  private static final int HANDSHAKE_TIMEOUT_MS = 5_000;

  /** Limits the time that a failed command spends on finding the cause. */
  private static final int MAX_ADDRESSES = 5;

  private CertificateProbe() {}

  /**
   * Returns empty if no TLS listener answers at the {@code host:port}, or its certificate is
   * self-signed. Blocks.
   */
  public static Optional<CertificateExpiry> read(String address) {
    String host = Utils.getHost(address);
    Integer port = Utils.getPort(address);
    if (host == null || port == null) {
      return Optional.empty();
    }
    var inspector = new CertificateInspector(address);
    Map<String, Object> config = new HashMap<>();
    config.put(AdminClientConfig.BOOTSTRAP_SERVERS_CONFIG, address);
    config.put(AdminClientConfig.SECURITY_PROTOCOL_CONFIG, SecurityProtocol.SSL.name);
    PreloadedSslEngineFactory.install(config, inspector.sslContext());
    try {
      try (var socket = new Socket()) {
        socket.connect(new InetSocketAddress(host, port), CONNECT_TIMEOUT_MS);
      }
      var _ =
          NodeConnection.exchange(new Node(0, host, port), config, HANDSHAKE_TIMEOUT_MS, _ -> true);
    } catch (IOException | KafkaException | IllegalArgumentException _) {
      // A listener that needs a client certificate has presented its own by now.
    }
    return inspector.expiry();
  }

  /** Names those of the first few addresses whose certificate has expired. Blocks. */
  public static Optional<String> describeExpired(Collection<String> addresses) {
    List<String> expired = new ArrayList<>();
    for (String address : addresses.stream().distinct().limit(MAX_ADDRESSES).toList()) {
      Optional<CertificateExpiry> expiry = read(address);
      if (expiry.isPresent() && expiry.get().time().isBefore(Instant.now())) {
        expired.add("at " + address + ", " + expiry.get().describe());
      }
    }
    return expired.isEmpty() ? Optional.empty() : Optional.of(String.join("; ", expired));
  }
}
