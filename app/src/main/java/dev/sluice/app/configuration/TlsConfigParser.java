package dev.sluice.app.configuration;

import dev.sluice.proxy.tls.AllowDenyList;
import dev.sluice.proxy.tls.FileReference;
import dev.sluice.proxy.tls.KeyConfig;
import dev.sluice.proxy.tls.PasswordSource;
import dev.sluice.proxy.tls.StoreConfig;
import dev.sluice.proxy.tls.TlsConfig;
import dev.sluice.proxy.tls.TrustConfig;
import dev.sluice.proxy.tls.TrustConfig.ClientAuth;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * Parses the {@code tls} section of a gateway, a target cluster or the management API.
 *
 * <p>An unreadable file is only a warning, so that it does not affect other virtual clusters.
 */
final class TlsConfigParser {

  private static final List<String> PEM_ENDINGS = List.of(".pem", ".crt");

  private final Path directory;
  private final String consequence;

  /** Creates a parser for the TLS sections of virtual clusters. */
  TlsConfigParser(Path directory) {
    this(directory, "the virtual cluster cannot be set up");
  }

  /**
   * Creates a parser.
   *
   * @param directory the base for relative paths
   * @param consequence describes the effect of an unreadable file in warnings
   */
  TlsConfigParser(Path directory, String consequence) {
    this.directory = directory;
    this.consequence = consequence;
  }

  /** Returns the TLS settings, or empty if the parent has no {@code tls} key. */
  Optional<TlsConfig> bind(ConfigNode owner) {
    if (!owner.has("tls")) {
      return Optional.empty();
    }
    var entry = owner.entry("tls");
    return Optional.of(
        new TlsConfig(
            key(entry.entry("key")),
            trust(entry),
            choice(entry.entry("protocols")),
            choice(entry.entry("cipherSuites"))));
  }

  private Optional<KeyConfig> key(ConfigNode key) {
    if (key.has("certificateFile") || key.has("privateKeyFile")) {
      if (key.has("certificateFile") != key.has("privateKeyFile")) {
        key.error("expected certificateFile and privateKeyFile together, found one of them");
      }
      var certificates = file(key, "certificateFile");
      var privateKey = file(key, "privateKeyFile");
      return certificates.isPresent() && privateKey.isPresent()
          ? Optional.of(
              new KeyConfig.Pair(
                  certificates.get(), privateKey.get(), secret(key.entry("keyPassword"))))
          : Optional.empty();
    }
    return store(key).map(store -> new KeyConfig.Stored(store, secret(key.entry("keyPassword"))));
  }

  private TrustConfig trust(ConfigNode tls) {
    var trust = tls.entry("trust");
    if (trust.flag("insecure").orElse(false)) {
      trust.warning(
          "insecure",
          "expected trust in some certificates, found that all are believed, whoever shows them");
      return new TrustConfig.Insecure();
    }
    return store(trust)
        .<TrustConfig>map(store -> new TrustConfig.Stored(store, clientAuth(trust)))
        .orElseGet(TrustConfig.Platform::new);
  }

  private static ClientAuth clientAuth(ConfigNode trust) {
    return trust
        .entry("trustOptions")
        .text("clientAuth")
        .map(ClientAuth::valueOf)
        .orElse(ClientAuth.REQUIRED);
  }

  private Optional<StoreConfig> store(ConfigNode entry) {
    return file(entry, "storeFile")
        .map(
            file ->
                new StoreConfig(
                    file, type(entry, file.path()), secret(entry.entry("storePassword"))));
  }

  private static StoreConfig.Type type(ConfigNode entry, Path file) {
    var name = file.toString().toLowerCase(Locale.ROOT);
    return entry
        .text("storeType")
        .map(StoreConfig.Type::valueOf)
        .orElse(
            PEM_ENDINGS.stream().anyMatch(name::endsWith)
                ? StoreConfig.Type.PEM
                : StoreConfig.Type.PKCS12);
  }

  private Optional<PasswordSource> secret(ConfigNode entry) {
    return file(entry, "passwordFile")
        .<PasswordSource>map(PasswordSource.InFile::new)
        .or(() -> entry.text("password").map(PasswordSource.Given::new));
  }

  private Optional<FileReference> file(ConfigNode entry, String key) {
    var file = entry.path(key, directory).map(FileReference::now);
    file.filter(found -> !found.isReadable())
        .ifPresent(
            found ->
                entry.warning(
                    key,
                    "expected a file that can be read, found none at "
                        + found.path()
                        + "; without it "
                        + consequence));
    return file;
  }

  private static AllowDenyList choice(ConfigNode entry) {
    return new AllowDenyList(
        entry.texts("allow").orElse(List.of()), entry.texts("deny").orElse(List.of()));
  }
}
