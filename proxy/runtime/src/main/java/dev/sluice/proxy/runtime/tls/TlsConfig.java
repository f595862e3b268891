// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.tls;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.UnaryOperator;

/**
 * The TLS settings of a gateway or of broker connections.
 *
 * @param key the key and certificate to present; required for a gateway
 * @param trust the certificates to trust
 * @param protocols the protocols, such as {@code TLSv1.3}
 * @param cipherSuites the cipher suites, by JSSE name
 */
public record TlsConfig(
    Optional<PrivateKeyConfig> key,
    TrustConfig trust,
    AllowDenyList protocols,
    AllowDenyList cipherSuites) {

  /** Returns all referenced files, in configuration order. */
  public List<FileReference> files() {
    var files = new ArrayList<FileReference>();
    var _ =
        withFiles(
            file -> {
              files.add(file);
              return file;
            });
    return files;
  }

  /** Returns a copy in which each referenced file is replaced. */
  public TlsConfig withFiles(UnaryOperator<FileReference> replacement) {
    var newKey = key.map(config -> keyWithFiles(config, replacement));
    var newTrust = trust;
    if (trust instanceof TrustConfig.Store(var store, var clientAuth, var crlFile)) {
      newTrust =
          new TrustConfig.Store(store.withFiles(replacement), clientAuth, crlFile.map(replacement));
    }
    return new TlsConfig(newKey, newTrust, protocols, cipherSuites);
  }

  private static PrivateKeyConfig keyWithFiles(
      PrivateKeyConfig key, UnaryOperator<FileReference> replacement) {
    UnaryOperator<PasswordSource> password = source -> source.withFiles(replacement);
    return switch (key) {
      case PrivateKeyConfig.PemFiles(var chain, var privateKey, var keyPassword) ->
          new PrivateKeyConfig.PemFiles(
              replacement.apply(chain), replacement.apply(privateKey), keyPassword.map(password));
      case PrivateKeyConfig.Store(var store, var keyPassword) ->
          new PrivateKeyConfig.Store(store.withFiles(replacement), keyPassword.map(password));
    };
  }

  /** Returns the separate file of certificate revocation lists, if any. */
  public Optional<FileReference> crlFile() {
    return trust instanceof TrustConfig.Store store ? store.crlFile() : Optional.empty();
  }

  /** Returns the digest that each file had when the configuration was loaded. */
  public Map<Path, String> digests() {
    var digests = new TreeMap<Path, String>();
    files().forEach(file -> digests.put(file.path(), file.digest()));
    return digests;
  }

  /** Returns a string that changes when the protocols or cipher suites do. */
  public String protocolFingerprint() {
    return protocols + " " + cipherSuites;
  }

  /** Returns the client authentication mode. */
  public TrustConfig.ClientAuth clientAuth() {
    return trust instanceof TrustConfig.Store(_, var clientAuth, _)
        ? clientAuth
        : TrustConfig.ClientAuth.NONE;
  }

  /** Returns whether peer certificates and host names are verified. */
  public boolean verifiesPeer() {
    return !(trust instanceof TrustConfig.Insecure);
  }
}
