// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.tls;

import java.util.Optional;

/** Determines which peer certificates are trusted. */
public sealed interface TrustConfig {

  /** Uses the platform's trust store. Client certificates are not requested. */
  record Platform() implements TrustConfig {}

  /** Trusts every certificate and skips host name verification. */
  record Insecure() implements TrustConfig {}

  /**
   * Uses the given trust store.
   *
   * @param clientAuth the client authentication mode; ignored for broker connections
   * @param crlFile certificate revocation lists in PEM or DER, in addition to any in a PEM store
   */
  record Store(KeyStoreConfig store, ClientAuth clientAuth, Optional<FileReference> crlFile)
      implements TrustConfig {

    /** Uses a trust store without a separate CRL file. */
    public Store(KeyStoreConfig store, ClientAuth clientAuth) {
      this(store, clientAuth, Optional.empty());
    }
  }

  /** Whether clients must present a certificate. */
  enum ClientAuth {
    NONE,
    REQUESTED,
    REQUIRED
  }
}
