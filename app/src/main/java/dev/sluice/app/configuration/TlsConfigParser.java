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
 * From {@code tls}, of a gateway, a Kafka cluster or the management API, to its record. A file that
 * cannot be read is a warning only: it makes the one virtual cluster fail that names it, and no
 * other.
 */
final class TlsConfigParser {

  private static final List<String> PEM_ENDINGS = List.of(".pem", ".crt");

  private final Path directory;
  private final String consequence;

  /** Of virtual clusters; paths are relative to the directory. */
  TlsConfigParser(Path directory) {
    this(directory, "the virtual cluster cannot be set up");
  }

  /**
   * @param directory to which paths are relative
   * @param consequence of a file that cannot be read
   */
  TlsConfigParser(Path directory, String consequence) {
    this.directory = directory;
    this.consequence = consequence;
  }

  /** Empty where it is not there, or something is wrong with it, which has been told. */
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
