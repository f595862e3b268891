// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.config;

import dev.sluice.proxy.runtime.tls.TlsConfig;
import dev.sluice.proxy.runtime.tls.TrustConfig;
import java.util.Optional;

/**
 * Who may use the certificate that the proxy presents to the brokers. Without {@code logins}, the
 * brokers give that certificate's ACLs to every client that does not log in with SASL.
 */
public final class CertificateLending {

  /** The two ways to let clients in that cannot log in with SASL. */
  public static final String REMEDY =
      "Require client certificates with the gateway's tls.trust, or open the gateway on purpose with an entry in targetCluster.logins that has anonymous: true.";

  private CertificateLending() {}

  /**
   * Returns whether a client of the gateway needs a SASL login in order to identify itself.
   *
   * @param local whether the client has connected to a loopback address
   * @param hasCertificate whether the client has shown a trusted certificate
   */
  public static boolean requiresSasl(
      VirtualClusterConfig config, GatewayConfig gateway, boolean local, boolean hasCertificate) {
    boolean presentsCertificate = config.upstreamTls().flatMap(TlsConfig::key).isPresent();
    if (!presentsCertificate || !config.logins().isEmpty()) {
      return false;
    }
    // With the PROXY protocol, a local load balancer brings in clients from elsewhere.
    if (local
        && gateway.isLoopbackOnly()
        && gateway.proxyProtocol() == GatewayConfig.ProxyProtocol.DISABLED) {
      return false;
    }
    return switch (gateway.tls().map(TlsConfig::clientAuth).orElse(TrustConfig.ClientAuth.NONE)) {
      case REQUIRED -> false; // The handshake fails without a certificate.
      case REQUESTED -> !hasCertificate;
      case NONE -> true;
    };
  }

  /** Returns a gateway that no client can pass without a SASL login, if there is one. */
  public static Optional<GatewayConfig> findSaslOnlyGateway(VirtualClusterConfig config) {
    return config.gateways().stream()
        .filter(
            gateway -> requiresSasl(config, gateway, /* local= */ true, /* hasCertificate= */ true))
        .findFirst();
  }
}
