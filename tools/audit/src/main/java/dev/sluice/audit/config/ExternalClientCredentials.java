package dev.sluice.audit.config;

import java.nio.file.Path;

/**
 * The mutual TLS and SASL credentials with which the audit's non-Java clients, which run as child
 * processes, connect to the cluster under test.
 *
 * @param caCertificates the trusted CA certificates, in PEM format
 * @param certificate the client certificate, in PEM format
 * @param key the unencrypted private key, in PEM format
 * @param mechanism the SASL mechanism, such as {@code SCRAM-SHA-256}
 */
public record ExternalClientCredentials(
    Path caCertificates,
    Path certificate,
    Path key,
    String mechanism,
    String user,
    String password) {

  /** Omits the password. */
  @Override
  public String toString() {
    return "ExternalClientCredentials["
        + caCertificates
        + ", "
        + certificate
        + ", "
        + mechanism
        + "]";
  }
}
