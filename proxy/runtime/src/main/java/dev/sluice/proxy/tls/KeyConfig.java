package dev.sluice.proxy.tls;

import java.util.Optional;

/** A private key and the certificates that go with it. */
public sealed interface KeyConfig {

  /** What opens the key itself; absent: it is not encrypted, or as its store. */
  Optional<PasswordSource> keyPassword();

  /**
   * PEM files.
   *
   * @param certificates the own one first, then those between it and the root
   * @param privateKey PKCS#8, also encrypted, or PKCS#1
   */
  record Pair(
      FileReference certificates, FileReference privateKey, Optional<PasswordSource> keyPassword)
      implements KeyConfig {}

  /** A key store. */
  record Stored(StoreConfig store, Optional<PasswordSource> keyPassword) implements KeyConfig {}
}
