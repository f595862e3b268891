// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.tls;

import java.io.IOException;
import java.nio.file.Files;
import java.security.GeneralSecurityException;
import java.security.Key;
import java.security.KeyStore;
import java.security.KeyStoreException;
import java.security.PrivateKey;
import java.security.UnrecoverableKeyException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

/**
 * A loaded PKCS12 or JKS key store.
 *
 * @param configKey the configuration key that contains {@code storeFile}, for error messages
 */
record LoadedKeyStore(String configKey, KeyStoreConfig config, KeyStore store) {

  /** Loads a key store from its file. Blocking. */
  static LoadedKeyStore load(String configKey, KeyStoreConfig config) throws TlsMaterialException {
    var path = config.file().path();
    var password = readPassword(config.password(), configKey + ".storePassword");
    try (var in = Files.newInputStream(path)) {
      var store = KeyStore.getInstance(config.type().name());
      store.load(in, password.orElse(null));
      return new LoadedKeyStore(configKey, config, store);
    } catch (IOException e) {
      throw e.getCause() instanceof UnrecoverableKeyException
          ? wrongPassword(configKey, config)
          : invalidStore(configKey, config);
    } catch (GeneralSecurityException _) {
      throw invalidStore(configKey, config);
    }
  }

  static Optional<char[]> readPassword(Optional<PasswordSource> source, String configKey)
      throws TlsMaterialException {
    return source.isPresent() ? Optional.of(source.get().read(configKey)) : Optional.empty();
  }

  private static TlsMaterialException wrongPassword(String configKey, KeyStoreConfig config) {
    return TlsMaterialException.of(
        configKey + ".storePassword",
        (config.password().isPresent() ? "Incorrect" : "Missing")
            + " password for "
            + config.file().path()
            + ".");
  }

  private static TlsMaterialException invalidStore(String configKey, KeyStoreConfig config) {
    var path = config.file().path();
    if (!Files.isReadable(path) || Files.isDirectory(path)) {
      return TlsMaterialException.unreadable(configKey + ".storeFile", path);
    }
    return TlsMaterialException.of(
        configKey + ".storeFile",
        "%s is not a valid %s key store. Check %s.storeType, which must be one of %s."
            .formatted(
                path, config.type(), configKey, Arrays.toString(KeyStoreConfig.Type.values())));
  }

  /** Returns the trusted certificates, and fails if there are none. */
  List<X509Certificate> trustedCertificates() throws TlsMaterialException {
    var certificates = new ArrayList<X509Certificate>();
    try {
      for (var alias : Collections.list(store.aliases())) {
        if (store.isCertificateEntry(alias)
            && store.getCertificate(alias) instanceof X509Certificate certificate) {
          certificates.add(certificate);
        }
      }
    } catch (KeyStoreException e) {
      throw new IllegalStateException("The key store is not loaded", e);
    }
    if (certificates.isEmpty()) {
      throw TlsMaterialException.of(
          configKey + ".storeFile",
          "No trusted certificates in "
              + config.file().path()
              + (config.password().isEmpty()
                  ? ". Set storePassword, which is needed to read them."
                  : ". Import them with keytool to mark them as trusted."));
    }
    return certificates;
  }

  /** Returns the first private key with its certificate chain. */
  KeyAndChain keyAndChain(Optional<PasswordSource> keyPassword) throws TlsMaterialException {
    var password =
        readPassword(
            keyPassword.or(config::password),
            keyPassword.isPresent() ? configKey + ".keyPassword" : configKey + ".storePassword");
    try {
      for (var alias : Collections.list(store.aliases())) {
        if (store.isKeyEntry(alias)
            && readKey(alias, password.orElse(new char[0])) instanceof PrivateKey privateKey) {
          return new KeyAndChain(privateKey, readChain(alias));
        }
      }
    } catch (KeyStoreException e) {
      throw new IllegalStateException("The key store is not loaded", e);
    }
    throw TlsMaterialException.of(
        configKey + ".storeFile", "No private key in " + config.file().path() + ".");
  }

  private List<X509Certificate> readChain(String alias)
      throws KeyStoreException, TlsMaterialException {
    var chain = store.getCertificateChain(alias);
    if (chain != null) {
      return Arrays.stream(chain).map(X509Certificate.class::cast).toList();
    }
    // Without a password, PKCS12KeyStore.engineLoad skips the encrypted certificates.
    if (config.password().isEmpty()) {
      throw wrongPassword(configKey, config);
    }
    throw TlsMaterialException.of(
        configKey + ".storeFile",
        "No certificate for key '" + alias + "' in " + config.file().path() + ".");
  }

  private Key readKey(String alias, char[] password) throws TlsMaterialException {
    try {
      return store.getKey(alias, password);
    } catch (GeneralSecurityException _) {
      throw TlsMaterialException.of(
          configKey + ".keyPassword",
          "Incorrect password for key '" + alias + "' in " + config.file().path() + ".");
    }
  }
}
