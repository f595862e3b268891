// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.roller;

import dev.sluice.proxy.runtime.tls.FileReference;
import dev.sluice.proxy.runtime.tls.SslContextLoader;
import dev.sluice.proxy.runtime.tls.TlsConfig;
import dev.sluice.proxy.runtime.tls.TlsMaterialException;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.SSLContext;

/** Rebuilds a client's TLS context when one of its files changes. Thread-safe. */
final class ClientSslContextCache {

  private final Optional<TlsConfig> tls;
  private List<String> loadedDigests = List.of();
  private Optional<SSLContext> sslContext = Optional.empty();

  ClientSslContextCache(Optional<TlsConfig> tls) {
    this.tls = tls;
  }

  /** Returns the context for the current files, or empty if TLS is not configured. */
  synchronized Optional<SSLContext> load() throws TlsMaterialException {
    if (tls.isPresent()) {
      var digests =
          tls.get().files().stream().map(file -> FileReference.digestOf(file.path())).toList();
      if (sslContext.isEmpty() || !digests.equals(loadedDigests)) {
        sslContext = Optional.of(SslContextLoader.forJdkClient(tls.get()));
        loadedDigests = digests;
      }
    }
    return sslContext;
  }
}
