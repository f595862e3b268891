// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.config;

import dev.sluice.proxy.runtime.config.ConfigKey;
import dev.sluice.proxy.runtime.tls.AllowDenyList;
import dev.sluice.proxy.runtime.tls.FileReference;
import dev.sluice.proxy.runtime.tls.KeyStoreConfig;
import dev.sluice.proxy.runtime.tls.PasswordSource;
import dev.sluice.proxy.runtime.tls.PrivateKeyConfig;
import dev.sluice.proxy.runtime.tls.TlsConfig;
import dev.sluice.proxy.runtime.tls.TrustConfig;
import dev.sluice.proxy.runtime.tls.TrustConfig.ClientAuth;
import java.nio.file.Files;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/** A {@code tls} section of the proxy or the roller. */
record TlsSection(Key key, Trust trust, Names protocols, Names cipherSuites) {

  TlsConfig toConfig() {
    return new TlsConfig(
        key.toConfig(), trust.toConfig(), protocols.toConfig(), cipherSuites.toConfig());
  }

  record Key(
      ConfigNode node,
      Optional<FileReference> certificateFile,
      Optional<FileReference> privateKeyFile,
      Optional<PasswordSource> keyPassword) {

    Optional<PrivateKeyConfig> toConfig() {
      if (certificateFile.isPresent() && privateKeyFile.isPresent()) {
        return Optional.of(
            new PrivateKeyConfig.PemFiles(
                certificateFile.get(), privateKeyFile.get(), keyPassword));
      }
      return Store.bind(node).map(store -> new PrivateKeyConfig.Store(store, keyPassword));
    }
  }

  record Trust(
      ConfigNode node,
      boolean insecure,
      Optional<FileReference> crlFile,
      @ConfigKey("trustOptions.clientAuth") Optional<ClientAuth> clientAuth) {

    TrustConfig toConfig() {
      if (insecure) {
        node.warning(
            "insecure", "certificate verification is disabled; do not use this in production");
        return new TrustConfig.Insecure();
      }
      var store = Store.bind(node);
      return store.isPresent()
          ? new TrustConfig.Store(store.get(), clientAuth.orElse(ClientAuth.REQUIRED), crlFile)
          : new TrustConfig.Platform();
    }
  }

  /** The keys that {@code key} and {@code trust} have in common. */
  record Store(
      Optional<FileReference> storeFile,
      Optional<KeyStoreConfig.Type> storeType,
      Optional<PasswordSource> storePassword) {

    static Optional<KeyStoreConfig> bind(ConfigNode node) {
      return node.bind(Store.class).flatMap(store -> store.storeFile.map(store::toConfig));
    }

    private KeyStoreConfig toConfig(FileReference file) {
      var name = file.path().toString().toLowerCase(Locale.ROOT);
      boolean pem =
          name.endsWith(".pem") || name.endsWith(".crt") || Files.isDirectory(file.path());
      var defaultType = pem ? KeyStoreConfig.Type.PEM : KeyStoreConfig.Type.PKCS12;
      return new KeyStoreConfig(file, storeType.orElse(defaultType), storePassword);
    }
  }

  record Names(List<String> allowed, List<String> denied) {

    AllowDenyList toConfig() {
      return new AllowDenyList(allowed, denied);
    }
  }

  record Password(Optional<FileReference> passwordFile, Optional<String> password) {

    Optional<PasswordSource> toSource() {
      return passwordFile
          .<PasswordSource>map(PasswordSource.FromFile::new)
          .or(() -> password.map(PasswordSource.Inline::new));
    }
  }
}
