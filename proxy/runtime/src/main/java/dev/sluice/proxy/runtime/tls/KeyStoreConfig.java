// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.tls;

import java.util.Optional;
import java.util.function.UnaryOperator;

/**
 * A key store or trust store file.
 *
 * @param password the store password, if it has one
 */
public record KeyStoreConfig(FileReference file, Type type, Optional<PasswordSource> password) {

  /** The file format. */
  public enum Type {
    PEM,
    PKCS12,
    JKS
  }

  KeyStoreConfig withFiles(UnaryOperator<FileReference> replacement) {
    return new KeyStoreConfig(
        replacement.apply(file), type, password.map(source -> source.withFiles(replacement)));
  }
}
