// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.observe.recovery;

import java.io.IOException;
import java.security.cert.CertificateException;
import javax.net.ssl.SSLException;
import org.apache.kafka.common.errors.AuthenticationException;

/**
 * Separates rejected credentials, which halt a roll, from the failures of a node that is
 * restarting.
 */
final class ProbeFailures {

  private ProbeFailures() {}

  /** Returns a failure with the cause by which the observer recognizes authentication errors. */
  static IOException rejected(String message) {
    return new IOException(message, new AuthenticationException(message));
  }

  static IOException translate(String endpoint, Throwable failure) {
    Throwable root = failure;
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      String message = String.valueOf(cause.getMessage());
      if (cause instanceof SecurityException) {
        boolean plaintextStub =
            message.contains("SslRMIClientSocketFactory") || message.contains("UnicastRef2");
        if (plaintextStub) {
          return rejected(endpoint + " does not use TLS although recovery.tls is set");
        }
        return rejected(endpoint + " rejected recovery.username and recovery.password: " + message);
      }
      boolean handshakeRejected =
          cause instanceof SSLException
              && (message.contains("fatal alert") || message.contains("SSL message"));
      if (cause instanceof CertificateException || handshakeRejected) {
        return rejected(
            "TLS handshake with " + endpoint + " failed; check recovery.tls: " + message);
      }
      if (message.contains("non-JRMP server")) {
        return rejected(
            endpoint
                + " is not a plaintext RMI registry; check the port and recovery.tls.jmxRegistry");
      }
      root = cause;
    }
    return new IOException("cannot query " + endpoint + ": " + root, failure);
  }
}
