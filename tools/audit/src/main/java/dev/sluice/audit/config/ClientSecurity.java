package dev.sluice.audit.config;

import java.nio.file.Path;

/**
 * The mutual TLS and SASL credentials of external clients.
 *
 * @param caCertificates the trusted CA certificates, in PEM format
 * @param certificate the client certificate, in PEM format
 * @param key the unencrypted private key, in PEM format
 * @param mechanism the SASL mechanism, such as {@code SCRAM-SHA-256}
 */
public record ClientSecurity(
    Path caCertificates,
    Path certificate,
    Path key,
    String mechanism,
    String user,
    String password) {

  /** Omits the password. */
  @Override
  public String toString() {
    return "ClientSecurity[" + caCertificates + ", " + certificate + ", " + mechanism + "]";
  }
}
