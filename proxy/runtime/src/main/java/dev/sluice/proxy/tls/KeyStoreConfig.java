package dev.sluice.proxy.tls;

import java.util.Optional;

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
}
