package dev.sluice.app.roller;

import dev.sluice.app.roller.config.ProbeSecurityConfig;
import dev.sluice.proxy.tls.FileReference;
import dev.sluice.proxy.tls.SslContextLoader;
import dev.sluice.proxy.tls.TlsConfig;
import dev.sluice.proxy.tls.TlsMaterialException;
import dev.sluice.roller.recovery.ProbeCredentials;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.SSLContext;

/** Reads the credentials of a recovery probe, and rebuilds its TLS context when a file changes. */
final class ProbeCredentialsLoader implements ProbeCredentials.Source {

  private final ProbeSecurityConfig config;
  private List<String> loadedDigests = List.of();
  private Optional<SSLContext> sslContext = Optional.empty();

  /** Creates a loader, and fails if the files cannot be used now. */
  ProbeCredentialsLoader(ProbeSecurityConfig config) throws IOException {
    this.config = config;
    var _ = load();
  }

  @Override
  public synchronized ProbeCredentials load() throws IOException {
    try {
      if (config.tls().isPresent()) {
        maybeReload(config.tls().get());
      }
      var key = config.username().isPresent() ? "password" : "token";
      return new ProbeCredentials(
          sslContext,
          config.username(),
          config.secret().isPresent()
              ? Optional.of(new String(config.secret().get().read(key)))
              : Optional.empty());
    } catch (TlsMaterialException e) {
      throw new IOException("recovery." + e.message(), e);
    }
  }

  private void maybeReload(TlsConfig tls) throws TlsMaterialException {
    var digests = tls.files().stream().map(file -> FileReference.digestOf(file.path())).toList();
    if (sslContext.isEmpty() || !digests.equals(loadedDigests)) {
      sslContext = Optional.of(SslContextLoader.forJdkClient(tls));
      loadedDigests = digests;
    }
  }
}
