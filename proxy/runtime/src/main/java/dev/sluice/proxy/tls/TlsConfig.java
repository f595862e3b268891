package dev.sluice.proxy.tls;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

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
    key.ifPresent(
        keyConfig -> {
          switch (keyConfig) {
            case PrivateKeyConfig.PemFiles(var certificates, var privateKey, _) -> {
              files.add(certificates);
              files.add(privateKey);
            }
            case PrivateKeyConfig.Store(var store, _) -> addStoreFiles(store, files);
          }
          keyConfig.keyPassword().flatMap(PasswordSource::passwordFile).ifPresent(files::add);
        });
    if (trust instanceof TrustConfig.Store(var store, _, _)) {
      addStoreFiles(store, files);
    }
    crlFile().ifPresent(files::add);
    return files;
  }

  /** Returns the separate file of certificate revocation lists, if any. */
  public Optional<FileReference> crlFile() {
    return trust instanceof TrustConfig.Store store ? store.crlFile() : Optional.empty();
  }

  private static void addStoreFiles(KeyStoreConfig store, List<FileReference> files) {
    files.add(store.file());
    store.password().flatMap(PasswordSource::passwordFile).ifPresent(files::add);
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
