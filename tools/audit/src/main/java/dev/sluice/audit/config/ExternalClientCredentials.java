// SPDX-License-Identifier: Apache-2.0
package dev.sluice.audit.config;

import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * The mutual TLS and SASL credentials with which the audit's non-Java clients, which run as child
 * processes, connect to the cluster under test. The fields for TLS, for the client certificate and
 * for SASL are null if that part is not used.
 *
 * @param caCertificates the trusted CA certificates, in PEM format
 * @param certificate the client certificate, in PEM format
 * @param key the unencrypted private key, in PEM format
 * @param mechanism the SASL mechanism, such as {@code SCRAM-SHA-256}
 */
public record ExternalClientCredentials(
    @Nullable Path caCertificates,
    @Nullable Path certificate,
    @Nullable Path key,
    @Nullable String mechanism,
    @Nullable String user,
    @Nullable String password) {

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
