// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.roller;

import dev.sluice.app.roller.config.ProbeSecurityConfig;
import dev.sluice.proxy.runtime.tls.TlsMaterialException;
import dev.sluice.roller.runtime.observe.recovery.ProbeCredentials;
import java.io.IOException;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reads the credentials of a recovery probe, and keeps the last ones while a file is unusable. */
final class ProbeCredentialsLoader implements ProbeCredentials.Source {

  private static final Logger LOG = LoggerFactory.getLogger(ProbeCredentialsLoader.class);

  private final ProbeSecurityConfig config;
  private final ClientSslContextCache sslContexts;
  private ProbeCredentials credentials;
  private String lastProblem = "";

  /** Creates a loader, and fails if the files cannot be used now. */
  ProbeCredentialsLoader(ProbeSecurityConfig config) throws IOException {
    this.config = config;
    this.sslContexts = new ClientSslContextCache(config.tls());
    this.credentials = read();
  }

  @Override
  public synchronized ProbeCredentials load() {
    try {
      credentials = read();
      lastProblem = "";
    } catch (IOException e) {
      var problem = String.valueOf(e.getMessage());
      if (!problem.equals(lastProblem)) {
        LOG.warn("Keeping the previous credentials of the recovery probe: {}", problem);
      }
      lastProblem = problem;
    }
    return credentials;
  }

  private ProbeCredentials read() throws IOException {
    var key = config.username().isPresent() ? "password" : "token";
    try {
      Optional<String> secret =
          config.secret().isPresent()
              ? Optional.of(new String(config.secret().get().read(key)))
              : Optional.empty();
      if (secret.isPresent() && secret.get().isEmpty()) {
        throw new IOException("recovery.%s: The %s is empty.".formatted(key, key));
      }
      return new ProbeCredentials(sslContexts.load(), config.username(), secret);
    } catch (TlsMaterialException e) {
      throw new IOException("recovery." + e.message(), e);
    }
  }
}
