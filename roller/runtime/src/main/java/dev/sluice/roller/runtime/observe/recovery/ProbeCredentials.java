// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.observe.recovery;

import java.io.IOException;
import java.util.Optional;
import javax.net.ssl.SSLContext;

/**
 * The credentials of a recovery probe.
 *
 * @param sslContext the same instance for as long as the key material is unchanged
 * @param secret the user's password or, without a username, a bearer token
 */
public record ProbeCredentials(
    Optional<SSLContext> sslContext, Optional<String> username, Optional<String> secret) {

  /** Queried for every probe, so that credentials can rotate. Must be thread-safe. */
  @FunctionalInterface
  public interface Source {
    ProbeCredentials load() throws IOException;
  }

  /** Omits the secret. */
  @Override
  public String toString() {
    return "ProbeCredentials[username=" + username + "]";
  }
}
