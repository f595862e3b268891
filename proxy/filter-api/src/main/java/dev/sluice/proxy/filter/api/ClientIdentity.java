// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.filter.api;

import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;

/**
 * What the proxy knows about the client on a connection. Immutable, and contains no credential.
 *
 * <p>Only the SASL login and the certificate chain are verified. The client chooses the rest.
 *
 * @param sasl the latest SASL login, if the broker or the proxy accepted it
 * @param certificateChain the chain that the gateway verified, starting with the client's own
 *     certificate; empty if the client presented none
 * @param sniHostName the host name that the client requested in the TLS handshake
 * @param softwareName the client library named in ApiVersions (KIP-511)
 * @param softwareVersion the version of that library
 * @param brokerLogin who the proxy logs in as for this client: the user name or certificate subject
 *     of its entry in {@code logins}, or else the path of its properties file. Empty if logins pass
 *     through.
 */
public record ClientIdentity(
    Optional<SaslLogin> sasl,
    List<X509Certificate> certificateChain,
    Optional<String> sniHostName,
    Optional<String> softwareName,
    Optional<String> softwareVersion,
    Optional<String> brokerLogin) {

  /** A client about which nothing is known. */
  public static final ClientIdentity ANONYMOUS =
      new ClientIdentity(
          Optional.empty(),
          List.of(),
          Optional.empty(),
          Optional.empty(),
          Optional.empty(),
          Optional.empty());

  /**
   * A SASL exchange that the broker or the proxy accepted.
   *
   * @param mechanism the SASL mechanism, such as {@code SCRAM-SHA-512}
   * @param name the user name of PLAIN or SCRAM, or the {@code sub} claim of an OAUTHBEARER JWT;
   *     empty for other mechanisms, opaque tokens and delegation tokens
   * @param delegationTokenId the ID of the delegation token, whose owner only the broker knows
   */
  public record SaslLogin(
      String mechanism, Optional<String> name, Optional<String> delegationTokenId) {}

  /** Copies the certificate chain. */
  public ClientIdentity {
    certificateChain = List.copyOf(certificateChain);
  }

  /** Returns whether the client has logged in with SASL or presented a verified certificate. */
  public boolean isAuthenticated() {
    return sasl.isPresent() || !certificateChain.isEmpty();
  }

  /**
   * Returns the SASL name or, without a SASL login, the certificate subject. It is empty for an
   * anonymous client and for a login whose name is unknown. The broker's principal mapping rules
   * are not applied.
   */
  public Optional<String> principal() {
    return sasl.isPresent() ? sasl.get().name() : certificateSubject();
  }

  /** Returns the subject of the client's certificate in the format of RFC 2253. */
  public Optional<String> certificateSubject() {
    return certificateChain.stream()
        .findFirst()
        .map(certificate -> certificate.getSubjectX500Principal().getName());
  }

  /** Returns a copy with the given SASL login. */
  public ClientIdentity withSasl(Optional<SaslLogin> login) {
    return new ClientIdentity(
        login, certificateChain, sniHostName, softwareName, softwareVersion, brokerLogin);
  }

  /** Returns a copy with the results of a TLS handshake. */
  public ClientIdentity withTls(List<X509Certificate> chain, Optional<String> hostName) {
    return new ClientIdentity(sasl, chain, hostName, softwareName, softwareVersion, brokerLogin);
  }

  /** Returns a copy with the given client software. */
  public ClientIdentity withSoftware(Optional<String> name, Optional<String> version) {
    return new ClientIdentity(sasl, certificateChain, sniHostName, name, version, brokerLogin);
  }

  /** Returns a copy with the given broker login. */
  public ClientIdentity withBrokerLogin(String name) {
    return new ClientIdentity(
        sasl, certificateChain, sniHostName, softwareName, softwareVersion, Optional.of(name));
  }
}
