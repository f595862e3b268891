package dev.sluice.app.config;

import dev.sluice.proxy.tls.AllowDenyList;
import dev.sluice.proxy.tls.FileReference;
import dev.sluice.proxy.tls.KeyStoreConfig;
import dev.sluice.proxy.tls.PasswordSource;
import dev.sluice.proxy.tls.PrivateKeyConfig;
import dev.sluice.proxy.tls.TlsConfig;
import dev.sluice.proxy.tls.TrustConfig;
import dev.sluice.proxy.tls.TrustConfig.ClientAuth;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Function;

/**
 * Parses the {@code tls} section of a gateway, a target cluster, a recovery probe or the management
 * API.
 *
 * <p>An unreadable file is only a warning, so that it does not affect other virtual clusters.
 */
public final class TlsConfigParser {

  private static final List<String> PEM_EXTENSIONS = List.of(".pem", ".crt");

  private final Path directory;
  private final String consequence;

  /** Creates a parser for the TLS sections of virtual clusters. */
  public TlsConfigParser(Path directory) {
    this(directory, "the virtual cluster cannot start");
  }

  /**
   * Creates a parser.
   *
   * @param directory the base for relative paths
   * @param consequence describes the effect of an unreadable file in warnings
   */
  public TlsConfigParser(Path directory, String consequence) {
    this.directory = directory;
    this.consequence = consequence;
  }

  /** Returns the TLS settings, or empty if the parent has no {@code tls} key. */
  public Optional<TlsConfig> parse(ConfigTreeNode parent) {
    return parse(parent, "tls");
  }

  /** Returns the TLS settings under a key, or empty if the parent does not have it. */
  public Optional<TlsConfig> parse(ConfigTreeNode parent, String key) {
    if (!parent.has(key)) {
      return Optional.empty();
    }
    var section = parent.child(key);
    return Optional.of(
        new TlsConfig(
            parseKey(section.child("key")),
            parseTrust(section),
            parseAllowDenyList(section.child("protocols")),
            parseAllowDenyList(section.child("cipherSuites"))));
  }

  private Optional<PrivateKeyConfig> parseKey(ConfigTreeNode key) {
    if (key.has("certificateFile") || key.has("privateKeyFile")) {
      if (key.has("certificateFile") != key.has("privateKeyFile")) {
        key.error("certificateFile and privateKeyFile must be set together");
      }
      var certificates = parseFile(key, "certificateFile");
      var privateKey = parseFile(key, "privateKeyFile");
      return certificates.isPresent() && privateKey.isPresent()
          ? Optional.of(
              new PrivateKeyConfig.PemFiles(
                  certificates.get(), privateKey.get(), parsePassword(key.child("keyPassword"))))
          : Optional.empty();
    }
    return parseStore(key)
        .map(store -> new PrivateKeyConfig.Store(store, parsePassword(key.child("keyPassword"))));
  }

  private TrustConfig parseTrust(ConfigTreeNode tls) {
    var trust = tls.child("trust");
    if (trust.has("crlFile") && !trust.has("storeFile")) {
      trust.error("crlFile", "requires storeFile");
    }
    if (trust.getBoolean("insecure").orElse(false)) {
      trust.warning(
          "insecure", "certificate verification is disabled; do not use this in production");
      return new TrustConfig.Insecure();
    }
    return parseStore(trust)
        .<TrustConfig>map(
            store -> new TrustConfig.Store(store, clientAuth(trust), parseFile(trust, "crlFile")))
        .orElseGet(TrustConfig.Platform::new);
  }

  private static ClientAuth clientAuth(ConfigTreeNode trust) {
    return trust
        .child("trustOptions")
        .getString("clientAuth")
        .map(ClientAuth::valueOf)
        .orElse(ClientAuth.REQUIRED);
  }

  private Optional<KeyStoreConfig> parseStore(ConfigTreeNode section) {
    return parseFile(section, "storeFile")
        .map(
            file ->
                new KeyStoreConfig(
                    file,
                    storeType(section, file.path()),
                    parsePassword(section.child("storePassword"))));
  }

  private static KeyStoreConfig.Type storeType(ConfigTreeNode section, Path file) {
    var name = file.toString().toLowerCase(Locale.ROOT);
    return section
        .getString("storeType")
        .map(type -> KeyStoreConfig.Type.valueOf(type.toUpperCase(Locale.ROOT)))
        .orElse(
            PEM_EXTENSIONS.stream().anyMatch(name::endsWith) || Files.isDirectory(file)
                ? KeyStoreConfig.Type.PEM
                : KeyStoreConfig.Type.PKCS12);
  }

  public Optional<PasswordSource> parsePassword(ConfigTreeNode section) {
    return parseFile(section, "passwordFile", FileReference::describeSecretFile)
        .<PasswordSource>map(PasswordSource.FromFile::new)
        .or(() -> section.getString("password").map(PasswordSource.Inline::new));
  }

  /** Returns the file that a key names, with a warning if it is unreadable. */
  public Optional<FileReference> parseFile(ConfigTreeNode section, String key) {
    return parseFile(section, key, Path::toString);
  }

  private Optional<FileReference> parseFile(
      ConfigTreeNode section, String key, Function<Path, String> description) {
    var file = section.getPath(key, directory).map(FileReference::read);
    file.filter(reference -> !reference.isReadable())
        .ifPresent(
            reference ->
                section.warning(
                    key,
                    "cannot read file "
                        + description.apply(reference.path())
                        + "; "
                        + consequence
                        + " without it"));
    return file;
  }

  private static AllowDenyList parseAllowDenyList(ConfigTreeNode section) {
    return new AllowDenyList(
        section.getStringList(section.keyOrAlias("allow", "allowed")).orElse(List.of()),
        section.getStringList(section.keyOrAlias("deny", "denied")).orElse(List.of()));
  }
}
