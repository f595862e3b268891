package dev.sluice.app.proxy.config;

import dev.sluice.app.config.ConfigNode;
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

  private static final List<String> PEM_EXTENSIONS = List.of(".pem", ".crt");

  private final Path directory;
  private final String consequence;

  /** Creates a parser for the TLS sections of virtual clusters. */
  TlsConfigParser(Path directory) {
    this(directory, "the virtual cluster cannot start");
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
  Optional<TlsConfig> parse(ConfigNode parent) {
    if (!parent.has("tls")) {
      return Optional.empty();
    }
    var section = parent.child("tls");
    return Optional.of(
        new TlsConfig(
            parseKey(section.child("key")),
            parseTrust(section),
            parseAllowDenyList(section.child("protocols")),
            parseAllowDenyList(section.child("cipherSuites"))));
  }

  private Optional<KeyConfig> parseKey(ConfigNode key) {
    if (key.has("certificateFile") || key.has("privateKeyFile")) {
      if (key.has("certificateFile") != key.has("privateKeyFile")) {
        key.error("certificateFile and privateKeyFile must be set together");
      }
      var certificates = parseFile(key, "certificateFile");
      var privateKey = parseFile(key, "privateKeyFile");
      return certificates.isPresent() && privateKey.isPresent()
          ? Optional.of(
              new KeyConfig.PemFiles(
                  certificates.get(), privateKey.get(), parsePassword(key.child("keyPassword"))))
          : Optional.empty();
    }
    return parseStore(key)
        .map(store -> new KeyConfig.Store(store, parsePassword(key.child("keyPassword"))));
  }

  private TrustConfig parseTrust(ConfigNode tls) {
    var trust = tls.child("trust");
    if (trust.getBoolean("insecure").orElse(false)) {
      trust.warning(
          "insecure", "certificate verification is disabled; do not use this in production");
      return new TrustConfig.Insecure();
    }
    return parseStore(trust)
        .<TrustConfig>map(store -> new TrustConfig.Store(store, clientAuth(trust)))
        .orElseGet(TrustConfig.Platform::new);
  }

  private static ClientAuth clientAuth(ConfigNode trust) {
    return trust
        .child("trustOptions")
        .getString("clientAuth")
        .map(ClientAuth::valueOf)
        .orElse(ClientAuth.REQUIRED);
  }

  private Optional<StoreConfig> parseStore(ConfigNode section) {
    return parseFile(section, "storeFile")
        .map(
            file ->
                new StoreConfig(
                    file,
                    storeType(section, file.path()),
                    parsePassword(section.child("storePassword"))));
  }

  private static StoreConfig.Type storeType(ConfigNode section, Path file) {
    var name = file.toString().toLowerCase(Locale.ROOT);
    return section
        .getString("storeType")
        .map(StoreConfig.Type::valueOf)
        .orElse(
            PEM_EXTENSIONS.stream().anyMatch(name::endsWith)
                ? StoreConfig.Type.PEM
                : StoreConfig.Type.PKCS12);
  }

  private Optional<PasswordSource> parsePassword(ConfigNode section) {
    return parseFile(section, "passwordFile")
        .<PasswordSource>map(PasswordSource.FromFile::new)
        .or(() -> section.getString("password").map(PasswordSource.Inline::new));
  }

  private Optional<FileReference> parseFile(ConfigNode section, String key) {
    var file = section.getPath(key, directory).map(FileReference::read);
    file.filter(reference -> !reference.isReadable())
        .ifPresent(
            reference ->
                section.warning(
                    key,
                    "cannot read file " + reference.path() + "; " + consequence + " without it"));
    return file;
  }

  private static AllowDenyList parseAllowDenyList(ConfigNode section) {
    return new AllowDenyList(
        section.getStringList("allow").orElse(List.of()),
        section.getStringList("deny").orElse(List.of()));
  }
}
