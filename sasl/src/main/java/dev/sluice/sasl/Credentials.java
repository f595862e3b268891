// SPDX-License-Identifier: Apache-2.0
package dev.sluice.sasl;

import java.time.Instant;
import java.util.Optional;
import javax.security.auth.Subject;
import org.apache.kafka.common.security.auth.AuthenticateCallbackHandler;

/**
 * The result of one login: a token, a ticket or a password.
 *
 * @param serviceName the first part of the brokers' Kerberos principals
 * @param expiresAt empty if the credentials do not expire, or if a custom login class renews them
 * @param callbacks answers the SASL client from the subject
 * @param cleanup releases what the login has opened, and may block
 */
public record Credentials(
    Subject subject,
    String serviceName,
    Optional<Instant> expiresAt,
    AuthenticateCallbackHandler callbacks,
    Runnable cleanup) {

  public boolean hasExpired(Instant now) {
    return expiresAt.isPresent() && !now.isBefore(expiresAt.get());
  }

  /** Omits the subject, which would print its secrets. */
  @Override
  public String toString() {
    return "Credentials[expiresAt=" + expiresAt + "]";
  }
}
