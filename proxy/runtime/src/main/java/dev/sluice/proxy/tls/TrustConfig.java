package dev.sluice.proxy.tls;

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
   */
  record Store(KeyStoreConfig store, ClientAuth clientAuth) implements TrustConfig {}

  /** Whether clients must present a certificate. */
  enum ClientAuth {
    NONE,
    REQUESTED,
    REQUIRED
  }
}
