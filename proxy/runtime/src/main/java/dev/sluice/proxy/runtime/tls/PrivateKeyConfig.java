// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.tls;

import java.util.Optional;

/** The source of a private key and its certificate chain. */
public sealed interface PrivateKeyConfig {

  /** Returns the key's password, or empty if the key is unencrypted or uses the store password. */
  Optional<PasswordSource> keyPassword();

  /**
   * Separate PEM files for the certificates and the key.
   *
   * @param certificates the leaf certificate, followed by any intermediates
   * @param privateKey a PKCS#8 key, optionally encrypted, or a PKCS#1 key
   */
  record PemFiles(
      FileReference certificates, FileReference privateKey, Optional<PasswordSource> keyPassword)
      implements PrivateKeyConfig {}

  /** A key store. */
  record Store(KeyStoreConfig store, Optional<PasswordSource> keyPassword)
      implements PrivateKeyConfig {}
}
